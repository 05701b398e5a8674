package dev.holdfast.agent.doctor;

import com.fasterxml.jackson.core.JsonProcessingException;
import dev.holdfast.agent.status.Problem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads this host's packet filters with nft and iptables-save. */
final class Firewall {
    private final HostFacts host;
    private final List<String> unseen;

    Firewall(HostFacts host, List<String> unseen) {
        this.host = host;
        this.unseen = unseen;
    }

    /** Finds required traffic that would be dropped. */
    List<Problem> judge(List<Traffic> traffic) throws InterruptedException {
        List<Problem> findings = new ArrayList<>();
        boolean toldV4 = iptables("iptables", traffic, findings);
        boolean toldV6 = iptables("ip6tables", traffic, findings);
        legacy("ip_tables_names", "iptables-legacy", traffic, findings);
        legacy("ip6_tables_names", "ip6tables-legacy", traffic, findings);
        Optional<String> nft = host.tool("nft", "-j", "list", "ruleset");
        if (nft.isPresent()) {
            try {
                findings.addAll(NftRuleset.read(nft.get(), toldV4 && toldV6).judge(traffic));
            } catch (JsonProcessingException e) {
                unseen.add("nftables: the output of nft is not JSON");
            }
        }
        return findings;
    }

    /** Returns whether the program listed all its tables. */
    private boolean iptables(String program, List<Traffic> traffic, List<Problem> findings)
            throws InterruptedException {
        Optional<String> text = host.tool(program + "-save");
        text.ifPresent(
                rules -> findings.addAll(IptablesRules.read(rules, program).judge(traffic)));
        // It skips tables that it can't express, and says so in a comment.
        return text.filter(rules -> !rules.contains("incompatible")).isPresent();
    }

    /** Checks the legacy tables, which current iptables does not show. Runs only if they are in use, so that it loads no kernel module. */
    private void legacy(String names, String program, List<Traffic> traffic, List<Problem> findings)
            throws InterruptedException {
        boolean used = HostFacts.text(Path.of("/proc/net", names))
                .filter(tables -> !tables.isBlank())
                .isPresent();
        if (used) {
            iptables(program, traffic, findings);
        }
    }
}
