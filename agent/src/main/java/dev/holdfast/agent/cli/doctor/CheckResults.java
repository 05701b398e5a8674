package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.findings.Finding;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Collects the results of the checks during one run of the {@link Doctor}. */
final class CheckResults {
    private final List<Finding> findings = new ArrayList<>();
    private final List<String> skippedChecks = new ArrayList<>();
    private final Set<String> recheckedKeys = new HashSet<>();
    private int checkCount;

    /** Counts one check that has run. It has passed if {@code problems} is empty. */
    void addCheck(List<Finding> problems) {
        checkCount++;
        problems.stream()
                .filter(problem -> !recheckedKeys.contains(problem.key()))
                .forEach(findings::add);
    }

    /** Ignores this finding in later checks, because the agent's report of it is older than the doctor's own result. */
    void supersede(Finding finding) {
        recheckedKeys.add(finding.key());
    }

    /** Notes for the user what was not checked, and why. */
    void skip(String note) {
        skippedChecks.add(note);
    }

    int checkCount() {
        return checkCount;
    }

    List<Finding> findings() {
        return List.copyOf(findings);
    }

    List<String> skippedChecks() {
        return skippedChecks.stream().distinct().toList();
    }
}
