package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Names and tasks as one local container finds them, because overlay networks exist only there. It uses the tools of
 * the image: a shell, {@code nslookup} or {@code getent}, {@code ping}, and {@code nc}.
 *
 * @param asker the container's service
 * @param wanted by service name: the addresses of its running tasks, on each network that it shares with the container
 */
public record InContainerCheck(String asker, Map<String, List<Set<String>>> wanted) {

    /**
     * Arguments with a dot are addresses to ping, those with {@code @} are names to connect to, and others are names to resolve. Nothing runs in the background, because
     * the container has limits and its PID 1 may not reap children. Ping is skipped if it fails on loopback. TCP is tried on
     * port 9, where nobody listens: a refusal shows that it gets through. The last line marks complete output.
     */
    public static final String SCRIPT = """
            answers() { ping -c 1 -W 2 "$1"; } >/dev/null 2>&1
            hangs() {
              read before rest </proc/uptime
              command -v nc && ! nc -w 2 "$1" 9 && read now rest </proc/uptime && [ $((${now%.*} - ${before%.*})) -ge 2 ]
            } </dev/null >/dev/null 2>&1
            try() {
              answers "$1" || answers "$1" || { echo "silent $1"; return; }
              ! hangs "$1" || ! hangs "$1" || echo "no-tcp $1"
            }
            loses() {
              lost=
              for each in 1 2 3 4 5 6 7 8; do
                hangs "$1" || continue
                [ -z "$lost" ] || return 0
                lost=1
              done
              return 1
            }
            command -v nslookup >/dev/null || command -v getent >/dev/null || exit 1
            resolve() { if command -v nslookup >/dev/null; then nslookup "$1" 127.0.0.11; else getent ahostsv4 "$1"; fi; } 2>&1
            answers 127.0.0.1 && ping=1
            read begun rest </proc/uptime
            for word; do
              read now rest </proc/uptime
              [ $((${now%.*} - ${begun%.*})) -lt 8 ] || { echo "untried $word"; continue; }
              case $word in
                @*) command -v nc >/dev/null || echo "untried $word"; ! loses "${word#@}." || echo "lossy ${word#@}" ;;
                *.*) [ -z "$ping" ] || { echo "address $word"; try "$word"; } ;;
                *) echo "name $word"; ! resolve "tasks.$word" || { echo "service $word"; resolve "$word."; } ;;
              esac
            done
            echo asked
            """;

    /** The most names, and the most addresses, checked from one container. */
    private static final int MAX_TARGETS = 40;

    /** Bytes for the question and the records in a 512-byte DNS answer. Each record repeats the name. */
    private static final int DNS_PAYLOAD_BYTES = 494;

    private static final Pattern ADDRESS = Pattern.compile("(?<![\\d.])(?!127\\.)\\d{1,3}(?:\\.\\d{1,3}){3}(?![\\d.])");

    /** The first word of a line of the script. */
    private enum Word implements LabelledEnum {
        /** The addresses of {@code tasks.NAME} follow. */
        NAME,
        /** Those of the name itself follow, which clients use. */
        SERVICE,
        /** It was pinged. */
        ADDRESS,
        SILENT,
        NO_TCP,
        /** Two of eight connections to the name hung; the load balancer takes turns between the tasks. */
        LOSSY,
        UNTRIED
    }

    /** What the script said of each argument, and the addresses that it printed after that. */
    private record Output(Map<Word, Map<String, Set<String>>> lines) {

        static Output parse(String text) {
            Output output = new Output(new EnumMap<>(Word.class));
            Set<String> listed = new HashSet<>();
            for (String line : text.lines().toList()) {
                String[] words = line.strip().split(" ", 2);
                Word word = words.length == 2 ? LabelledEnum.parse(Word.class, words[0]) : null;
                if (word == null) {
                    ADDRESS.matcher(line).results().map(MatchResult::group).forEach(listed::add);
                } else {
                    listed = output.of(word).computeIfAbsent(words[1], _ -> new TreeSet<>());
                }
            }
            return output;
        }

        Map<String, Set<String>> of(Word word) {
            return lines.computeIfAbsent(word, _ -> new HashMap<>());
        }
    }

    /** {@return the check from a container on these networks} */
    public static InContainerCheck of(
            String asker, Set<String> networks, List<SwarmService> services, List<SwarmTask> running) {
        // The container's own service is resolved first.
        Map<String, List<Set<String>>> wanted = new TreeMap<>(
                Comparator.comparing((String name) -> !name.equals(asker)).thenComparing(name -> name));
        var tasksOf = SwarmTask.byService(running);
        for (SwarmService service : services) {
            for (String network : networks) {
                Set<String> addresses = tasksOf.apply(service).stream()
                        .map(task -> task.addresses().get(network))
                        .filter(Objects::nonNull)
                        .collect(Collectors.toCollection(TreeSet::new));
                if (!addresses.isEmpty()) {
                    wanted.computeIfAbsent(service.name(), _ -> new ArrayList<>())
                            .add(addresses);
                }
            }
        }
        return new InContainerCheck(asker, wanted);
    }

    /** {@return the arguments of the script} */
    public List<String> arguments() {
        List<String> names = wanted.keySet().stream().limit(MAX_TARGETS).toList();
        List<String> arguments = new ArrayList<>(names);
        allAddresses().stream().limit(MAX_TARGETS).forEach(arguments::add);
        names.forEach(name -> arguments.add("@" + name));
        return arguments;
    }

    private Set<String> allAddresses() {
        return wanted.values().stream()
                .flatMap(List::stream)
                .flatMap(Set::stream)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** {@return what the script's output shows; empty if it could not run to its end} */
    public List<CheckResult> results(String printed) {
        if (!printed.strip().endsWith("asked")) {
            return List.of();
        }
        Output output = Output.parse(printed);
        Map<String, Set<String>> names = output.of(Word.NAME);
        if (!names.isEmpty() && names.values().stream().allMatch(Set::isEmpty)) {
            return List.of(CheckResult.ofService(Kind.NAME, asker, false, asked("no name of a service is found")));
        }
        List<CheckResult> checks = new ArrayList<>();
        Set<String> unresolved = new TreeSet<>();
        Set<String> unconnected = new TreeSet<>();
        Set<String> unpinged = new TreeSet<>();
        wanted.forEach((service, networks) -> {
            List<String> tasks = networks.stream().flatMap(Set::stream).sorted().toList();
            Set<String> listed = names.get(service);
            boolean pinged = listed != null && output.of(Word.ADDRESS).keySet().containsAll(tasks);
            if (!pinged) {
                unpinged.add(service);
            } else if (output.of(Word.UNTRIED).containsKey("@" + service)) {
                unconnected.add(service);
            }
            if (listed == null) {
                unresolved.add(service);
                return;
            }
            CheckResult name = name(service, networks, listed, output);
            checks.add(name);
            Optional<String> fault = unreached(
                    tasks, output, pinged, name.good() && output.of(Word.LOSSY).containsKey(service));
            if (fault.isPresent() || pinged) {
                String text = asked("tasks of " + service) + ": " + fault.orElse("reached");
                checks.add(CheckResult.ofService(Kind.ADDRESS, service, fault.isEmpty(), text));
            }
        });
        String limit = "a check ends after " + MAX_TARGETS + " of them or 8 s";
        skipped(checks, "names of ", unresolved, limit);
        skipped(checks, "connections to ", unconnected, "it has no nc, or time ran out");
        skipped(
                checks,
                "tasks of ",
                unpinged,
                output.of(Word.ADDRESS).isEmpty() ? "it has no working ping, or time ran out" : limit);
        return List.copyOf(checks);
    }

    private void skipped(List<CheckResult> checks, String what, Set<String> services, String why) {
        if (!services.isEmpty()) {
            checks.add(
                    CheckResult.notChecked(Kind.NAME, asked(what + Excerpt.join(", ", services)) + " (" + why + ")"));
        }
    }

    private String asked(String what) {
        return what + ", asked in " + asker;
    }

    private CheckResult name(String service, List<Set<String>> networks, Set<String> listed, Output output) {
        int length = "tasks.".length() + service.length();
        int maxRecords = (DNS_PAYLOAD_BYTES - length) / (length + 16);
        // Another service may have the same name as an alias.
        boolean correct = allAddresses().containsAll(listed)
                && networks.stream()
                        .anyMatch(each -> listed.containsAll(each) || (!listed.isEmpty() && each.size() > maxRecords));
        String name = asked("name " + service) + ": ";
        if (correct && !output.of(Word.SERVICE).getOrDefault(service, listed).isEmpty()) {
            return CheckResult.ofService(Kind.NAME, service, true, name + "right");
        }
        Set<String> tasks = networks.stream()
                .filter(each -> !Collections.disjoint(each, listed))
                .findFirst()
                .orElse(networks.getFirst());
        String fault = correct
                ? "not found, although its tasks are"
                : "leads to " + listed.stream().limit(MAX_TARGETS).toList() + ", while its tasks have " + tasks;
        return CheckResult.ofService(
                Kind.NAME, service, false, name + fault + "; if that lasts: docker service update --force " + service);
    }

    private static Optional<String> unreached(List<String> tasks, Output output, boolean pinged, boolean lossy) {
        List<String> silent =
                tasks.stream().filter(output.of(Word.SILENT)::containsKey).toList();
        List<String> withoutTcp =
                tasks.stream().filter(output.of(Word.NO_TCP)::containsKey).toList();
        if (!silent.isEmpty()) {
            return Optional.of("no answer from " + silent);
        }
        if (!withoutTcp.isEmpty()) {
            return Optional.of(
                    "ping gets through to " + withoutTcp
                            + ", but not TCP; in a virtual machine, try on each host: ethtool -K INTERFACE tx-checksum-ip-generic off");
        }
        String cause =
                ", although its tasks answer; this host's load balancer needs the kernel module ip_vs, or a restart of Docker";
        return lossy ? Optional.of("connections to the name hang" + (pinged ? cause : "")) : Optional.empty();
    }
}
