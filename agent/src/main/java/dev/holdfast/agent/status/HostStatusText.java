package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One host's status as text: a table of the instances, what is wrong with them, and the Swarm. */
public final class HostStatusText {
    /** An agent's report is out of date after this time. */
    private static final long STALE_SECONDS = 10;

    private HostStatusText() {}

    /**
     * Formats the JSON from {@link StatusJson}.
     *
     * @return lines that end with a newline
     */
    public static String of(JsonNode status) {
        Clock clock = Clock.system(ZoneId.systemDefault());
        StringBuilder text = new StringBuilder();
        text.append(status.path("node").asText())
                .append(": holdfast ")
                .append(status.path("version").asText())
                .append("\n\n");
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("INSTANCE", "STATE", "SINCE", "PRIORITY", "INTERFACE", "VRID", "ADDRESSES", "MASTER"));
        status.path("instances").forEach(instance -> rows.add(row(instance, clock)));
        table(text, rows);
        groups(text, status.path("groups"), clock);
        if (status.path("startsAt").isTextual()) {
            text.append("\nAll instances only listen until ")
                    .append(localTime(status.path("startsAt").asText(), 0, clock))
                    .append(" (startup-delay)\n");
        }
        problems(text, status.path("problems"));
        status.path("instances").forEach(instance -> instanceDetails(text, instance));
        strayRejects(text, status.path("strayRejects"));
        swarm(text, status.path("swarm"));
        text.append(tasks(status.path("managers")));
        peers(text, status.path("peers"));
        return text.toString();
    }

    private static List<String> row(JsonNode instance, Clock clock) {
        String base = instance.path("priority").asText();
        String effective = instance.path("effectivePriority").asText();
        JsonNode master = instance.path("master");
        return List.of(
                instance.path("name").asText(),
                instance.path("state").asText(),
                ago(instance.path("since").asText(), 0, clock),
                base.equals(effective) ? base : effective + " (of " + base + ")",
                instance.path("interface").asText(),
                instance.path("vrid").asText(),
                join(instance.path("addresses"), " "),
                master.isObject()
                        ? master.path("address").asText() + " ("
                                + master.path("priority").asText() + ")"
                        : "-");
    }

    private static void groups(StringBuilder text, JsonNode groups, Clock clock) {
        if (groups.isEmpty()) {
            return;
        }
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("GROUP", "STATE", "SINCE", "MEMBERS"));
        groups.forEach(group -> rows.add(List.of(
                group.path("name").asText(),
                group.path("state").asText(),
                ago(group.path("since").asText(), 0, clock),
                join(group.path("members"), " "))));
        text.append('\n');
        table(text, rows);
    }

    private static void instanceDetails(StringBuilder text, JsonNode instance) {
        String name = instance.path("name").asText();
        text.append('\n')
                .append(name)
                .append(", last change: ")
                .append(instance.path("reason").asText())
                .append('\n');
        instance.path("faults")
                .forEach(
                        fault -> text.append("  fault: ").append(fault.asText()).append('\n'));
        instance.path("vipConflicts")
                .forEach(conflict -> text.append("  vip conflict: ")
                        .append(conflict.path("address").asText())
                        .append(" is also held by ")
                        .append(conflict.path("mac").asText())
                        .append("; ")
                        .append(conflict.path("advice").asText())
                        .append('\n'));
        if (instance.has("clockDifference")) {
            text.append("  clocks differ: ")
                    .append(instance.path("clockDifference").path("text").asText())
                    .append('\n');
        }
        String refused = refusals(instance.path("rejected"));
        if (!refused.isEmpty()) {
            text.append("  adverts refused since the start, by reason: ")
                    .append(refused)
                    .append('\n');
        }
        instance.path("trackers").forEach(tracker -> {
            String detail = tracker.path("detail").asText();
            text.append("  ")
                    .append(tracker.path("kind").asText())
                    .append(' ')
                    .append(tracker.path("name").asText())
                    .append(": ")
                    .append(tracker.path("state").asText())
                    .append(detail.isEmpty() ? "" : " (" + detail + ")")
                    .append('\n');
        });
    }

    /** Counts of refused adverts by reason; empty if there are none. */
    private static String refusals(JsonNode counts) {
        return counts.properties().stream()
                .filter(entry -> entry.getValue().asLong() > 0)
                .map(entry -> entry.getKey() + " " + entry.getValue().asText())
                .collect(Collectors.joining(", "));
    }

    private static void strayRejects(StringBuilder text, JsonNode interfaces) {
        interfaces.properties().forEach(entry -> {
            String refused = refusals(entry.getValue());
            if (!refused.isEmpty()) {
                text.append('\n')
                        .append(entry.getKey())
                        .append(": refused adverts that belong to no instance here: ")
                        .append(refused)
                        .append('\n');
            }
        });
    }

    /** The problems, in the same format as {@code doctor}. */
    static void problems(StringBuilder text, JsonNode problems) {
        text.append(problems.isEmpty() ? "" : "\n");
        Problem.read(problems).forEach(problem -> text.append(problem.lines()));
    }

    /** The age, and the time in the reader's time zone. */
    static String ago(String instant, long clockSkewSeconds, Clock clock) {
        String local = localTime(instant, clockSkewSeconds, clock);
        if (local.equals(instant)) {
            return instant;
        }
        long seconds = Math.max(
                0,
                Duration.between(Instant.parse(instant).minusSeconds(clockSkewSeconds), clock.instant())
                        .toSeconds());
        return span(seconds) + " ago (" + local + ")";
    }

    /** {@return a number of seconds in the unit that fits best, for example "12 min"} */
    public static String span(long seconds) {
        if (seconds < 7_200) {
            return seconds < 60 ? seconds + " s" : seconds / 60 + " min";
        }
        return seconds < 172_800 ? seconds / 3_600 + " h" : seconds / 86_400 + " days";
    }

    /** The time, with the date unless it is today. Returns invalid input unchanged. */
    private static String localTime(String instant, long clockSkewSeconds, Clock clock) {
        try {
            ZonedDateTime time =
                    Instant.parse(instant).minusSeconds(clockSkewSeconds).atZone(clock.getZone());
            String day = time.toLocalDate().equals(LocalDate.now(clock)) ? "" : time.toLocalDate() + " ";
            return day + time.toLocalTime().truncatedTo(ChronoUnit.SECONDS).format(DateTimeFormatter.ISO_LOCAL_TIME);
        } catch (DateTimeException e) {
            return instant;
        }
    }

    private static void swarm(StringBuilder text, JsonNode swarm) {
        if (!swarm.path("enabled").asBoolean()) {
            text.append("\nSwarm: not watched (no Docker here yet, or swarm.enabled is false)\n");
            return;
        }
        text.append("\nSwarm: ")
                .append(swarm.path("state").asText("not checked yet"))
                .append(suffix(swarm.path("detail").asText()))
                .append('\n');
        text.append(HealText.ageIfOld(swarm, Instant.now())).append("  ").append(HealText.policy(swarm));
        text.append("  now: ")
                .append(swarm.path("plan").asText())
                .append(suffix(swarm.path("explanation").asText()))
                .append(" [")
                .append(swarm.path("reason").asText())
                .append("]\n");
        services(text, swarm.path("services"), "  services: ");
        if (swarm.path("diagnosis").isObject()) {
            text.append("  problem on this host: ")
                    .append(swarm.path("diagnosis").path("text").asText())
                    .append("; for the fix, see: sudo holdfast heal status\n");
        }
        if (swarm.path("waitingUntil").isTextual()) {
            text.append("  waits until: ")
                    .append(HealText.withoutFraction(swarm.path("waitingUntil").asText()))
                    .append('\n');
        }
        if (swarm.path("leader").isTextual()) {
            text.append("  leader: ").append(swarm.path("leader").asText()).append('\n');
        }
        swarm.path("managers").forEach(manager -> {
            String hostname = manager.path("hostname").asText();
            text.append("  manager: ")
                    .append(hostname.isEmpty() ? manager.path("id").asText() : hostname)
                    .append(suffix(manager.path("endpoint").asText("")))
                    .append(suffix(manager.path("reachability").asText()))
                    .append('\n');
        });
        failureTolerance(text, Stream.of(swarm));
    }

    /** How many managers may still fail; a majority of them must stay up. The worst view counts, because another one may be old. */
    static void failureTolerance(StringBuilder text, Stream<JsonNode> views) {
        views.filter(swarm -> swarm.path("leader").isTextual())
                .map(swarm -> swarm.path("managers"))
                .filter(managers -> !managers.isEmpty())
                .mapToLong(managers -> countReachable(managers) - managers.size() / 2 - 1)
                .min()
                .ifPresent(mayFail -> text.append(
                        mayFail > 0
                                ? "  managers that may fail: " + mayFail + "\n"
                                : "  no manager may fail: the next loss stops the Swarm\n"));
    }

    private static long countReachable(JsonNode managers) {
        return managers.valueStream()
                .filter(manager -> manager.path("reachability").asText().equals("reachable"))
                .count();
    }

    /** The health of the services, and the planned repair. */
    static void services(StringBuilder text, JsonNode services, String title) {
        if (services.isObject()) {
            JsonNode faults = services.path("faults");
            String verdict = faults.valueStream().allMatch(f -> f.asText().contains("not known yet"))
                    ? "not known yet"
                    : "not whole";
            text.append(title)
                    .append(faults.isEmpty() ? services.path("text").asText() : verdict)
                    .append('\n');
            faults.forEach(fault -> text.append("    ").append(fault.asText()).append('\n'));
            if (services.has("cure")) {
                text.append("    cure: ").append(services.path("cure").asText()).append('\n');
            }
        }
    }

    /** One line for each maintenance task that has something to do. */
    static String tasks(JsonNode managers) {
        StringBuilder text = new StringBuilder();
        for (JsonNode task : managers.path("tasks")) {
            if (task.path("plan").asText().equals("nothing-to-do")) {
                continue;
            }
            text.append("  ")
                    .append(task.path("task").asText())
                    .append(": ")
                    .append(task.path("plan").asText())
                    .append(suffix(task.path("explanation").asText()))
                    .append(" [")
                    .append(task.path("reason").asText())
                    .append("]\n");
            if (task.path("waitingUntil").isTextual()) {
                text.append("    until: ")
                        .append(HealText.withoutFraction(
                                task.path("waitingUntil").asText()))
                        .append('\n');
            }
        }
        return text.toString();
    }

    private static void peers(StringBuilder text, JsonNode peers) {
        if (!peers.path("enabled").asBoolean()) {
            return;
        }
        text.append("\nPeers: ").append(peers.path("detail").asText());
        int configured = peers.path("configured").asInt();
        text.append(configured == 0 ? "; no agent is named" : "; agents named: " + configured)
                .append('\n');
        if (!peers.path("agents").isEmpty()) {
            List<List<String>> rows = new ArrayList<>();
            rows.add(List.of("  AGENT", "ADDRESS", "COUNTS", "HEARD", "VRRP", "SWARM", "CONNECTION"));
            peers.path("agents").forEach(peer -> rows.add(peer(peer)));
            table(text, rows);
        }
        String refused = refusals(peers.path("refused"));
        if (!refused.isEmpty()) {
            text.append("  refused: ").append(refused).append('\n');
        }
    }

    private static List<String> peer(JsonNode peer) {
        JsonNode heard = peer.path("heardSecondsAgo");
        return List.of(
                "  " + orDash(peer.path("name").asText()),
                orDash(peer.path("address").asText()),
                peer.path("counts").asBoolean() ? "yes" : "no",
                heard.isNumber() ? heard.asText() + " s ago" : "never",
                !heard.isNumber() || heard.asLong() > STALE_SECONDS
                        ? "-"
                        : peer.path("master").asBoolean() ? "MASTER" : "not MASTER",
                orDash(peer.path("swarmState").asText()),
                peer.path("connected").asBoolean()
                        ? "connected"
                        : peer.path("reason").asText());
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }

    private static String suffix(String text) {
        return text.isEmpty() ? "" : ", " + text;
    }

    static String join(JsonNode array, String separator) {
        return array.valueStream().map(JsonNode::asText).collect(Collectors.joining(separator));
    }

    /** Lays out rows of the same number of columns. */
    static void table(StringBuilder text, List<List<String>> rows) {
        int columns = rows.getFirst().size();
        int[] width = new int[columns];
        for (List<String> row : rows) {
            for (int i = 0; i < columns; i++) {
                width[i] = Math.max(width[i], row.get(i).length());
            }
        }
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < columns; i++) {
                line.append(row.get(i)).append(" ".repeat(width[i] - row.get(i).length() + 2));
            }
            text.append(line.toString().stripTrailing()).append('\n');
        }
    }
}
