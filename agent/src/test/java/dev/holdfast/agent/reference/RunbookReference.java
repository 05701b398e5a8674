package dev.holdfast.agent.reference;

import static dev.holdfast.agent.reference.Markdown.code;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import dev.holdfast.agent.findings.Catalog;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the runbooks from the catalog of findings. A runbook begins with the entry's {@code description}, which
 * {@code runbook.meaning} may continue. The sections {@code impact} and {@code fix} are required, and
 * {@code diagnosis} is optional. Each section is a list of these blocks:
 *
 * <ul>
 *   <li>A string is Markdown. It should link to the common steps at the top of the page instead of repeating them.
 *   <li><code>{ remedy { VALUES } }</code> shows the steps that the finding has with those values, in addition to the
 *       values in {@code runbook.example}.
 * </ul>
 */
final class RunbookReference {
    private static final List<String> SECTIONS = List.of("Impact", "Diagnosis", "Fix");

    private final FindingCode code;
    private final Config runbook;

    private RunbookReference(FindingCode code) {
        this.code = code;
        this.runbook = Catalog.entry(code).getConfig("runbook");
    }

    /** Returns the runbooks of all errors and warnings. Each heading is a code, which makes it the link's anchor. */
    static String markdown() {
        return Stream.of(FindingCode.values())
                .filter(code -> code.severity() != FindingCode.Severity.NOTE)
                .sorted(Comparator.comparing(FindingCode::label))
                .map(code -> new RunbookReference(code).render())
                .collect(Collectors.joining("\n"));
    }

    private String render() {
        List<String> paragraphs = new ArrayList<>();
        paragraphs.add("## " + code.label());
        paragraphs.add(introduction());
        for (String section : SECTIONS) {
            String key = section.toLowerCase(Locale.ROOT);
            if (runbook.hasPath(key)) {
                paragraphs.add("**" + section + ".** " + renderSection(key));
            }
        }
        return String.join("\n\n", paragraphs) + "\n";
    }

    private String introduction() {
        String severity = code.severity() == FindingCode.Severity.ERROR ? "Error" : "Warning";
        String source = code.scope() == FindingCode.Scope.DOCTOR ? " from `holdfast doctor`" : "";
        String meaning = runbook.hasPath("meaning") ? " " + renderSection("meaning") : "";
        return "**" + severity + source + ".** " + Catalog.entry(code).getString("description") + meaning;
    }

    /** A remedy that begins with a sentence continues the paragraph that introduces it. */
    private String renderSection(String key) {
        String text = "";
        for (ConfigValue block : runbook.getList(key)) {
            String next = renderBlock(block);
            boolean isIntroduced = text.endsWith(":") || text.endsWith("**");
            boolean continues = isIntroduced && block instanceof ConfigObject && Character.isLetter(next.charAt(0));
            text += (continues ? " " : "\n\n") + next;
        }
        return text.strip();
    }

    private String renderBlock(ConfigValue value) {
        if (!(value instanceof ConfigObject object)) {
            return value.unwrapped().toString().stripIndent().strip();
        }
        return procedure(stepsWith(object.toConfig().getConfig("remedy")));
    }

    private List<Step> stepsWith(Config values) {
        Config all = values.withFallback(runbook.getConfig("example"));
        String subject = all.hasPath("subject") ? all.getString("subject") : "SUBJECT";
        List<Step> steps =
                Finding.of(code, subject).withValues(all.root().unwrapped()).steps();
        if (steps.isEmpty()) {
            throw new IllegalArgumentException(values.origin().description() + ": these values yield no steps");
        }
        return steps;
    }

    /** Consecutive commands share a code block, and consecutive instructions share a paragraph. */
    private static String procedure(List<Step> steps) {
        List<String> blocks = new ArrayList<>();
        int start = 0;
        while (start < steps.size()) {
            boolean isCommand = steps.get(start).markdown().isEmpty();
            List<Step> run = steps.stream()
                    .skip(start)
                    .takeWhile(step -> step.markdown().isEmpty() == isCommand)
                    .toList();
            blocks.add(
                    isCommand
                            ? run.stream().map(Step::line).collect(Collectors.joining("\n", "```sh\n", "\n```"))
                            : inline(run));
            start += run.size();
        }
        return String.join("\n\n", blocks);
    }

    private static String inline(List<Step> steps) {
        return steps.stream().map(RunbookReference::sentence).collect(Collectors.joining(" "));
    }

    private static String sentence(Step step) {
        String sentence = step.markdown()
                + (step.command().isEmpty() ? "" : " " + code(step.command()))
                + (step.comment().isEmpty() ? "" : " (" + step.comment() + ")");
        // In a terminal, a period after a command or an option would be pasted along with it.
        return sentence.endsWith(".") || sentence.endsWith(":") ? sentence : sentence + ".";
    }
}
