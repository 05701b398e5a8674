package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/** Formats the healing JSON from {@link StatusJson} and {@link HealJson} as text. */
public final class HealText {
    /** An idle agent polls every 10 s. */
    private static final Duration OVERDUE = Duration.ofSeconds(12);

    private HealText() {}

    /**
     * State, policy, decision, what comes next and when, forces, and the journal's last lines.
     *
     * @param heal {@code swarm}, {@code managers} and {@code journal}
     * @return lines that end with a newline
     */
    public static String status(JsonNode heal, Instant now) {
        JsonNode swarm = heal.path("swarm");
        if (!swarm.path("enabled").asBoolean()) {
            return "Swarm: not watched (swarm.enabled is false)\n";
        }
        StringBuilder text = new StringBuilder();
        text.append("Swarm: ").append(swarm.path("state").asText("not checked yet"));
        if (swarm.path("since").isTextual()) {
            text.append(" for ").append(since(swarm.path("since").asText(), now));
        }
        String detail = swarm.path("detail").asText();
        text.append(detail.isEmpty() ? "" : ": " + detail).append('\n').append(ageIfOld(swarm, now));
        text.append("This host: ")
                .append(swarm.path("master").asBoolean() ? "MASTER" : "not MASTER, so it forces nothing")
                .append('\n');
        text.append("P").append(policy(swarm).substring(1));
        text.append("Now: ")
                .append(swarm.path("plan").asText().replace('-', ' '))
                .append(" [")
                .append(swarm.path("reason").asText())
                .append("]: ")
                .append(swarm.path("explanation").asText())
                .append('\n');
        text.append("Next: ")
                .append(
                        rejoinsByItself(heal)
                                ? "unless swarm.heal.rejoin is off, the agent tries to leave and join again by itself; see rejoin below"
                                : next(swarm, now))
                .append('\n');
        diagnosis(text, swarm.path("diagnosis"));
        HostStatusText.services(text, swarm.path("services"), "Services: ");
        conditions(text, swarm.path("conditions"));
        text.append(forces(swarm, now)).append('\n');
        refusals(text, swarm.path("refusals"));
        managers(text, swarm);
        String tasks = HostStatusText.tasks(heal.path("managers"));
        if (!tasks.isEmpty()) {
            text.append("Maintenance tasks:\n").append(tasks);
        }
        JsonNode journal = heal.path("journal");
        if (!journal.isEmpty()) {
            text.append("\nLatest journal entries:\n");
            journal.forEach(line -> text.append("  ").append(journalLine(line)).append('\n'));
        }
        return text.toString();
    }

    /** {@return a warning line if the next poll is overdue} An engine that loses its leader keeps a request waiting for 20 s. */
    static String ageIfOld(JsonNode swarm, Instant now) {
        try {
            Duration age =
                    Duration.between(Instant.parse(swarm.path("observedAt").asText()), now);
            return age.compareTo(OVERDUE) < 0
                    ? ""
                    : "  this may be out of date: Docker was last read " + span(age) + " ago\n";
        } catch (DateTimeException e) {
            return "";
        }
    }

    private static boolean rejoinsByItself(JsonNode heal) {
        return heal.at("/swarm/diagnosis").isObject()
                && !heal.at("/swarm/policy").asText().equals("observe")
                && heal.at("/managers/tasks")
                        .valueStream()
                        .anyMatch(task -> task.path("task").asText().equals("rejoin")
                                && List.of("wait", "leave", "join")
                                        .contains(task.path("plan").asText()));
    }

    /** The active policy, and whether an operator set it. */
    public static String policy(JsonNode swarm) {
        String policy = "policy: " + swarm.path("policy").asText();
        return swarm.path("policySetAt").isTextual()
                ? policy + " (set by an operator at "
                        + withoutFraction(swarm.path("policySetAt").asText()) + "; configured: "
                        + swarm.path("configuredPolicy").asText() + ")\n"
                : policy + "\n";
    }

    private static String next(JsonNode swarm, Instant now) {
        if (!swarm.path("master").asBoolean()) {
            return "nothing here; this host only heals when it is MASTER";
        }
        String reason = swarm.path("reason").asText();
        String when = swarm.path("waitingUntil").isTextual()
                ? " at " + withoutFraction(swarm.path("waitingUntil").asText())
                        + timeLeft(swarm.path("waitingUntil").asText(), now)
                : "";
        return switch (swarm.path("plan").asText()) {
            case "nothing-to-do" ->
                "the agent polls Docker every 2 s; healing begins when Docker reports that there is no leader";
            case "wait" ->
                switch (reason) {
                    case "hold" ->
                        "if there is still no leader" + when
                                + ", the agent checks the other conditions: the managers, the witnesses, the advertise address."
                                + " It waits longer while every service still runs";
                    case "services-run", "expected-back", "newer-copy-away" ->
                        "if the others are not back" + when
                                + (swarm.path("policy").asText().equals("observe")
                                        ? ", this host would force a new cluster, but the policy is observe"
                                        : ", this host forces a new cluster")
                                + "; to do it now: holdfast heal now";
                    case "boot-grace", "return-grace", "gone-grace" ->
                        "if the others are not back" + when
                                + ", the agent checks the other conditions. If you know that they stay away: holdfast heal now";
                    case "backoff" -> "the next attempt is considered" + when;
                    case "cooldown" ->
                        "nothing is tried before" + when.replaceFirst("^ at", "")
                                + "; check the Swarm, or heal it yourself: holdfast heal now";
                    default -> "the next check" + when;
                };
            case "would-force" ->
                "nothing, because the policy is observe; holdfast heal guarded turns healing on, holdfast heal now heals once";
            case "force" -> "the agent waits for Docker's answer, then reads the state again";
            case "refuse" -> afterRefusal(reason);
            default -> "the agent polls Docker again in 2 s";
        };
    }

    private static String afterRefusal(String reason) {
        return switch (reason) {
            case "election-running", "manager-starting" ->
                "the agent checks every 2 s until Docker reports a clear state";
            case "engine-down" -> "the agent checks every 2 s; start Docker on this host";
            case "socket-not-permitted" -> "nothing, until this process may use Docker's socket";
            case "quorum-still-possible", "quorum-without-us" ->
                "a leader is expected without a force; if the managers that answer hang or can't recover, stop Docker on "
                        + "them (systemctl stop docker.socket docker), and they count as dead after the hold";
            case "other-master" -> "nothing here, as long as that host is MASTER and has no leader";
            case "agent-not-asked" ->
                "the agent checks every 2 s: both hosts must have joined (holdfast join), and the agents' port (usually 9652) must be open."
                        + " If no agent runs there: holdfast heal now";
            case "manager-hidden" ->
                "the agent checks every 2 s: ping those hosts in both directions, and open port 2377 (TCP), also in "
                        + "this host's own firewall. If their engines are dead: holdfast heal now";
            case "witness-elsewhere" ->
                "nothing, until swarm.heal.witnesses names a host on the network of the Swarm (reload after the "
                        + "change). If you know that this host is not cut off: holdfast heal now";
            case "witness-silent", "no-witness", "witness-is-self" ->
                "the agent checks every 2 s, and heals when a usable witness answers. If you know that this host is "
                        + "not cut off: holdfast heal now";
            case "advertise-address-unknown",
                    "advertise-address-is-vip",
                    "advertise-address-not-local",
                    "advertise-address-unusable" ->
                "nothing, until swarm.advertise-address is right (reload after the change)";
            case "data-at-risk", "data-unknown" ->
                "nothing, until the other managers are back or you run holdfast heal now";
            case "swarm-locked" -> "nothing: unlock the Swarm with its key (docker swarm unlock)";
            case "autolock" -> "nothing: a Swarm with autolock can't be forced, so other managers have to come back";
            case "not-in-swarm" -> "nothing: this host is not in a Swarm";
            case "not-a-manager" ->
                "nothing: this host is a worker. So is a manager that returns after a heal, for about a minute";
            case "node-broken" -> "nothing by itself: see Docker's log (journalctl -u docker)";
            case "certificate-expired",
                    "clock-wrong",
                    "address-changed",
                    "engine-stuck",
                    "copy-damaged",
                    "disk-full",
                    "live-restore" -> "nothing, until you follow the steps below";
            case "state-not-saved" -> "the agent checks every 2 s; free some space in the state directory";
            default -> "the agent checks again every 2 s";
        };
    }

    private static String forces(JsonNode swarm, Instant now) {
        String text = "Forces: " + swarm.path("attempts").asText("0") + " that count towards max-attempts";
        JsonNode last = swarm.path("lastForce");
        return last.isObject()
                ? text + "; the last one " + since(last.path("at").asText(), now) + " ago: "
                        + last.path("result").asText()
                : text + "; none on record";
    }

    /** What is wrong with this host's Swarm node, and the commands that help. */
    private static void diagnosis(StringBuilder text, JsonNode diagnosis) {
        if (diagnosis.isObject()) {
            text.append("Problem on this host [")
                    .append(diagnosis.path("reason").asText())
                    .append("]: ")
                    .append(diagnosis.path("text").asText())
                    .append(". To fix it, in this order:\n");
            diagnosis
                    .path("steps")
                    .forEach(step -> text.append("  ").append(step.asText()).append('\n'));
        }
    }

    /** The conditions for a force, in the order of the checks. */
    private static void conditions(StringBuilder text, JsonNode conditions) {
        if (!conditions.isEmpty()) {
            text.append("A force needs all of this:\n");
            conditions.forEach(condition -> text.append(condition.path("holds").asBoolean() ? "  yes  " : "  no   ")
                    .append(condition.path("text").asText())
                    .append(
                            condition.path("holds").asBoolean()
                                    ? ""
                                    : " Now: " + condition.path("objection").asText())
                    .append('\n'));
        }
    }

    private static void refusals(StringBuilder text, JsonNode refusals) {
        String counts = refusals.properties().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue().asText())
                .collect(Collectors.joining(", "));
        if (!counts.isEmpty()) {
            text.append("Refused since the start: ").append(counts).append('\n');
        }
    }

    private static void managers(StringBuilder text, JsonNode swarm) {
        if (swarm.path("leader").isTextual()) {
            text.append("Leader: ").append(swarm.path("leader").asText()).append('\n');
        }
        for (JsonNode manager : swarm.path("managers")) {
            String hostname = manager.path("hostname").asText();
            text.append("Manager: ")
                    .append(hostname.isEmpty() ? manager.path("id").asText() : hostname)
                    .append(withComma(manager.path("endpoint").asText("")))
                    .append(withComma(manager.path("reachability").asText()))
                    .append('\n');
        }
    }

    private static String journalLine(JsonNode line) {
        String event = line.path("event").asText();
        String action = line.path("action").asText("force");
        String what = switch (event) {
            case "decision" ->
                line.path("decision").asText() + " [" + line.path("reason").asText() + "]";
            case "result", "after" -> action + ": " + line.path("result").asText();
            case "attempt", "before" -> action + " begins";
            default -> event;
        };
        String detail = line.path("detail").asText();
        return withoutFraction(line.path("at").asText()) + " " + what + (detail.isEmpty() ? "" : ": " + detail);
    }

    /** What {@code heal now} would do, shown before the user confirms. */
    public static String preview(JsonNode preview) {
        StringBuilder text = new StringBuilder();
        text.append("Swarm: ")
                .append(preview.path("state").asText("not checked yet"))
                .append(": ")
                .append(preview.path("detail").asText())
                .append('\n');
        for (JsonNode manager : preview.path("managers")) {
            text.append("Manager ")
                    .append(manager.path("name").asText())
                    .append(": ")
                    .append(
                            switch (manager.path("answer").asText()) {
                                case "answers" -> "answers";
                                case "silent" -> "does not answer";
                                default -> "could not be asked";
                            })
                    .append('\n');
        }
        for (JsonNode overruled : preview.path("overruled")) {
            text.append("Condition [")
                    .append(overruled.path("reason").asText())
                    .append("]: ")
                    .append(overruled.path("text").asText())
                    .append("; heal now overrides it\n");
        }
        if (preview.path("wouldForce").asBoolean()) {
            text.append("\nThis command makes this host the only manager of the Swarm, advertising ")
                    .append(preview.path("advertise").asText())
                    .append(". Services, secrets, configs and networks stay as this host knows them.\n")
                    .append("If a majority of managers still runs where this host can't reach it, all changes that it")
                    .append(" makes from now on will be lost.\n");
        } else {
            text.append("\nThis command can't heal here [")
                    .append(preview.path("reason").asText())
                    .append("]: ")
                    .append(preview.path("explanation").asText())
                    .append('\n');
        }
        return text.toString();
    }

    /** What {@code heal now} did, in one line. */
    public static String outcome(JsonNode outcome) {
        return switch (outcome.path("result").asText("")) {
            case "success" ->
                "healed, this host leads the Swarm (" + outcome.path("detail").asText()
                        + "). The services restart now; holdfast test shows when they are whole";
            case "network-dead" ->
                "this host leads the Swarm, but its overlay network is dead: restart Docker ("
                        + outcome.path("detail").asText() + ")";
            case "failure" ->
                "the force did not help (" + outcome.path("detail").asText() + ")";
            default ->
                "nothing was forced: " + outcome.path("explanation").asText() + " ["
                        + outcome.path("reason").asText() + "]";
        };
    }

    private static String withComma(String text) {
        return text.isEmpty() ? "" : ", " + text;
    }

    static String withoutFraction(String instant) {
        return instant.replaceFirst("\\.\\d+Z$", "Z");
    }

    private static String since(String instant, Instant now) {
        try {
            return span(Duration.between(Instant.parse(instant), now));
        } catch (DateTimeException e) {
            return "an unknown time";
        }
    }

    private static String timeLeft(String instant, Instant now) {
        try {
            Duration left = Duration.between(now, Instant.parse(instant));
            return left.isPositive() ? " (in " + span(left) + ")" : " (now, with the engine's next answer)";
        } catch (DateTimeException e) {
            return "";
        }
    }

    private static String span(Duration time) {
        long seconds = Math.max(0, time.toSeconds());
        if (seconds < 120) {
            return seconds + " s";
        }
        return seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
    }
}
