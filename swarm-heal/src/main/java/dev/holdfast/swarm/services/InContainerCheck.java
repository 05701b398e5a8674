package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Resolves service names and pings tasks from inside local containers, because names and overlay networks exist only
 * there. One container is used for each network, with the tools of its image: a shell, {@code nslookup} or
 * {@code getent}, {@code ping}, and {@code nc}.
 */
final class InContainerCheck {

    /**
     * Arguments with a dot are addresses to ping, those with {@code @} are names to connect to, and others are names to resolve. Nothing runs in the background, because
     * the container has limits and its PID 1 may not reap children. Ping is skipped if it fails on loopback. TCP is tried on
     * port 9, where nobody listens: a refusal shows that it gets through. The last line marks complete output.
     */
    static final String SCRIPT = """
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

    static final String NOT_TRIED =
            "names and tasks on some networks, because no container there on this host could be asked (it needs a shell with nslookup or getent, and free memory)";

    /** The most names, and the most addresses, checked from one container. */
    private static final int MAX_TARGETS = 40;

    /** Bytes for the question and the records in a 512-byte DNS answer. Each record repeats the name. */
    private static final int DNS_PAYLOAD_BYTES = 494;

    /** An image without a shell fails fast and counts as one failure. A time-out counts as five. */
    private static final int MAX_FAILURES = 10;

    private static final Pattern ADDRESS = Pattern.compile("(?<![\\d.])(?!127\\.)\\d{1,3}(?:\\.\\d{1,3}){3}(?![\\d.])");

    /** A container here, and the ids of its overlay networks. */
    private record LocalTask(TaskContainer container, Set<String> networks) {}

    /**
     * The output of the script in one container.
     *
     * @param names the addresses that {@code tasks.NAME} resolves to, by service name
     * @param plainNames the same for the name itself, which clients use: its virtual address, or its tasks
     * @param addresses the addresses it pinged
     * @param silent which of them did not answer
     * @param withoutTcp which of them answered a ping, but not TCP
     * @param lossy the names to which two of eight connections hung; the load balancer takes turns between the tasks
     * @param untried the arguments for which it had no time, or no {@code nc}
     */
    record Answer(
            Map<String, Set<String>> names,
            Map<String, Set<String>> plainNames,
            Set<String> addresses,
            Set<String> silent,
            Set<String> withoutTcp,
            Set<String> lossy,
            Set<String> untried) {

        /** {@return whether no name at all was found} */
        boolean resolvedNoName() {
            return !names.isEmpty() && names.values().stream().allMatch(Set::isEmpty);
        }
    }

    private InContainerCheck() {}

    static List<CheckResult> run(ServiceGateway gateway, List<SwarmService> services, List<SwarmTask> tasks) {
        if (!(gateway.containers() instanceof ApiReply.Ok<List<TaskContainer>>(List<TaskContainer> running))) {
            return List.of(CheckResult.notChecked("names and tasks, because the engine does not list its containers"));
        }
        Map<String, Map<String, String>> addresses = tasks.stream()
                .filter(SwarmTask::isRunning)
                .collect(Collectors.toMap(SwarmTask::id, SwarmTask::addresses, (one, _) -> one));
        List<LocalTask> localTasks = running.stream()
                .filter(container -> !container.paused())
                .map(container -> new LocalTask(
                        container,
                        addresses.getOrDefault(container.taskId(), Map.of()).keySet()))
                .sorted(Comparator.comparing(localTask -> localTask.container().container()))
                .toList();
        List<CheckResult> checks = new ArrayList<>();
        Set<String> asked = new HashSet<>();
        int failures = 0;
        for (LocalTask localTask : localTasks) {
            if (asked.containsAll(localTask.networks()) || failures >= MAX_FAILURES) {
                continue;
            }
            List<String> arguments = scriptArguments(localTask, services, tasks);
            ApiReply<String> reply = gateway.runInside(localTask.container().container(), SCRIPT, arguments);
            Answer answer = parse(reply);
            if (answer == null) {
                failures += reply instanceof ApiReply.Failed<String> ? 5 : 1;
                continue;
            }
            asked.addAll(localTask.networks());
            checks.addAll(evaluate(localTask.container(), localTask.networks(), services, tasks, answer));
            checks.addAll(skippedChecks(localTask, services, tasks, answer));
        }
        if (localTasks.stream().anyMatch(localTask -> !asked.containsAll(localTask.networks()))) {
            checks.add(CheckResult.notChecked(NOT_TRIED));
        }
        return List.copyOf(checks);
    }

    /** {@return one line each for the names, the connections and the tasks that the script did not try} */
    private static List<CheckResult> skippedChecks(
            LocalTask localTask, List<SwarmService> services, List<SwarmTask> tasks, Answer answer) {
        Set<String> unresolved = new TreeSet<>();
        Set<String> unpinged = new TreeSet<>();
        for (SwarmService service : services) {
            for (Set<String> each : addresses(service, tasks, localTask.networks())) {
                if (!answer.names().containsKey(service.name())) {
                    unresolved.add(service.name());
                }
                if (!answer.names().containsKey(service.name())
                        || !answer.addresses().containsAll(each)) {
                    unpinged.add(service.name());
                }
            }
        }
        String from = ", asked in " + localTask.container().service();
        String limit = " (a check ends after " + MAX_TARGETS + " of them or 8 s)";
        List<CheckResult> checks = new ArrayList<>();
        if (!unresolved.isEmpty()) {
            checks.add(CheckResult.notChecked("names of " + Excerpt.join(", ", unresolved) + from + limit));
        }
        List<String> unconnected = services.stream()
                .map(SwarmService::name)
                .filter(answer.names()::containsKey)
                .filter(name -> answer.untried().contains("@" + name) && !unpinged.contains(name))
                .sorted()
                .toList();
        if (!unconnected.isEmpty()) {
            checks.add(CheckResult.notChecked(
                    "connections to " + Excerpt.join(", ", unconnected) + from + " (it has no nc, or time ran out)"));
        }
        if (!unpinged.isEmpty()) {
            String why = answer.addresses().isEmpty() ? " (it has no working ping, or time ran out)" : limit;
            checks.add(CheckResult.notChecked("tasks of " + Excerpt.join(", ", unpinged) + from + why));
        }
        return checks;
    }

    private static List<String> scriptArguments(
            LocalTask localTask, List<SwarmService> services, List<SwarmTask> tasks) {
        // Resolve the container's own service first.
        Set<String> names = new TreeSet<>(Comparator.comparing(
                        (String name) -> !name.equals(localTask.container().service()))
                .thenComparing(Comparator.naturalOrder()));
        Set<String> addresses = new TreeSet<>();
        for (SwarmService service : services) {
            for (Set<String> each : addresses(service, tasks, localTask.networks())) {
                names.add(service.name());
                addresses.addAll(each);
            }
        }
        List<String> arguments =
                new ArrayList<>(names.stream().limit(MAX_TARGETS).toList());
        arguments.addAll(addresses.stream().limit(MAX_TARGETS).toList());
        names.stream().limit(MAX_TARGETS).forEach(name -> arguments.add("@" + name));
        return arguments;
    }

    /** {@return the addresses of a service's running tasks, for each of these networks that it is on} */
    private static List<Set<String>> addresses(SwarmService service, List<SwarmTask> tasks, Set<String> networks) {
        List<Set<String>> each = new ArrayList<>();
        for (String network : networks) {
            Set<String> on = new TreeSet<>();
            for (SwarmTask task : tasks) {
                String address = task.addresses().get(network);
                if (address != null && task.isRunning() && task.serviceId().equals(service.id())) {
                    on.add(address);
                }
            }
            if (!on.isEmpty()) {
                each.add(on);
            }
        }
        return each;
    }

    /** {@return what the script printed; null if it could not run to its end} */
    static @Nullable Answer parse(ApiReply<String> reply) {
        if (!(reply instanceof ApiReply.Ok<String>(String text))
                || !text.strip().endsWith("asked")) {
            return null;
        }
        Map<String, Set<String>> names = new HashMap<>();
        Map<String, Set<String>> plainNames = new HashMap<>();
        Set<String> addresses = new HashSet<>();
        Set<String> silent = new HashSet<>();
        Set<String> withoutTcp = new HashSet<>();
        Set<String> lossy = new HashSet<>();
        Set<String> untried = new HashSet<>();
        Set<String> listed = new HashSet<>();
        for (String line : text.lines().toList()) {
            String[] words = line.strip().split(" ", 2);
            switch (words.length == 2 ? words[0] : "") {
                case "name" -> listed = names.computeIfAbsent(words[1], _ -> new LinkedHashSet<>());
                case "service" -> listed = plainNames.computeIfAbsent(words[1], _ -> new HashSet<>());
                case "address" -> addresses.add(words[1]);
                case "silent" -> silent.add(words[1]);
                case "no-tcp" -> withoutTcp.add(words[1]);
                case "lossy" -> lossy.add(words[1]);
                case "untried" -> untried.add(words[1]);
                default ->
                    ADDRESS.matcher(line).results().map(MatchResult::group).forEach(listed::add);
            }
        }
        return new Answer(names, plainNames, addresses, silent, withoutTcp, lossy, untried);
    }

    /** {@return how many tasks fit in a DNS answer over UDP} */
    private static int maxDnsRecords(String service) {
        int name = "tasks.".length() + service.length();
        return (DNS_PAYLOAD_BYTES - name) / (name + 16);
    }

    private static List<CheckResult> evaluate(
            TaskContainer asked,
            Set<String> networks,
            List<SwarmService> services,
            List<SwarmTask> tasks,
            Answer answer) {
        String from = ", asked in " + asked.service();
        if (answer.resolvedNoName()) {
            return List.of(CheckResult.of(
                    CheckResult.Kind.CONTAINER, asked.serviceId(), false, "no name of a service is found" + from));
        }
        Set<String> tasksOfAll = services.stream()
                .flatMap(service -> addresses(service, tasks, networks).stream())
                .flatMap(Set::stream)
                .collect(Collectors.toSet());
        List<CheckResult> checks = new ArrayList<>();
        for (SwarmService service : services) {
            List<Set<String>> wanted = addresses(service, tasks, networks);
            Set<String> listed = answer.names().get(service.name());
            if (wanted.isEmpty() || listed == null) {
                continue;
            }
            // Another service may have the same name as an alias.
            boolean correct = tasksOfAll.containsAll(listed)
                    && wanted.stream()
                            .anyMatch(each -> listed.containsAll(each)
                                    || (!listed.isEmpty() && each.size() > maxDnsRecords(service.name())));
            boolean found =
                    !answer.plainNames().getOrDefault(service.name(), listed).isEmpty();
            String verdict = !correct
                    ? "leads to " + listed.stream().limit(MAX_TARGETS).toList() + ", while its tasks have "
                            + wanted.stream()
                                    .filter(each -> !Collections.disjoint(each, listed))
                                    .findFirst()
                                    .orElse(wanted.getFirst())
                    : found ? "right" : "not found, although its tasks are";
            checks.add(CheckResult.of(
                    CheckResult.Kind.NAME,
                    service.id(),
                    correct && found,
                    "name " + service.name() + from + ": " + verdict
                            + (correct && found
                                    ? ""
                                    : "; if that lasts: docker service update --force " + service.name())));
            String fault =
                    unreached(wanted, answer, correct && found && answer.lossy().contains(service.name()));
            if (!fault.isEmpty() || wanted.stream().allMatch(answer.addresses()::containsAll)) {
                checks.add(CheckResult.of(
                        CheckResult.Kind.ADDRESS,
                        service.id(),
                        fault.isEmpty(),
                        "tasks of " + service.name() + from + ": " + (fault.isEmpty() ? "reached" : fault)));
            }
        }
        checks.add(CheckResult.of(CheckResult.Kind.CONTAINER, asked.serviceId(), true, "names are found" + from));

        return List.copyOf(checks);
    }

    /** {@return which of the tasks are not reached; empty if all are} */
    private static String unreached(List<Set<String>> tasks, Answer answer, boolean lossy) {
        List<String> all = tasks.stream().flatMap(Set::stream).sorted().toList();
        List<String> silent = all.stream().filter(answer.silent()::contains).toList();
        List<String> withoutTcp =
                all.stream().filter(answer.withoutTcp()::contains).toList();
        if (!silent.isEmpty()) {
            return "no answer from " + silent;
        }
        if (withoutTcp.isEmpty()) {
            String cause = answer.addresses().containsAll(all)
                    ? ", although its tasks answer; this host's load balancer needs the kernel module ip_vs, or a restart of Docker"
                    : "";
            return lossy ? "connections to the name hang" + cause : "";
        }
        return "ping gets through to " + withoutTcp
                + ", but not TCP; in a virtual machine, try on each host: ethtool -K INTERFACE tx-checksum-ip-generic off";
    }
}
