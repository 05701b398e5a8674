package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.services.InContainerCheck;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.services.FakeServices;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** web has two tasks and db one, all on network n; a container of web runs here. */
class InContainerCheckTest {

    private static final String NSLOOKUP =
            "Server:    127.0.0.11\nAddress:   127.0.0.11:53\n\nNon-authoritative answer:\n";

    private List<SwarmService> services = List.of(service("web"), service("db"));
    private final List<SwarmTask> tasks = new ArrayList<>(
            List.of(task("web", "1", "10.0.1.3"), task("web", "2", "10.0.1.4"), task("db", "1", "10.0.1.7")));
    private final List<TaskContainer> here =
            new ArrayList<>(List.of(new TaskContainer("c1", "web1", "web", "web", "n1", false)));
    private final List<List<String>> asked = new ArrayList<>();
    private final Set<String> withoutShell = new HashSet<>();
    private List<CheckResult> checks = List.of();

    private static SwarmService service(String name) {
        return new SwarmService(
                name, name, 1, Map.of(), List.of(), 1, false, false, false, SwarmService.Template.of(List.of()));
    }

    private static SwarmTask task(String service, String slot, String address) {
        return new SwarmTask(
                service + slot, service, "n1", 1, "running", "running", "", Instant.EPOCH, Map.of("n", address));
    }

    private List<CheckResult> faults(String... lines) {
        ServiceGateway gateway = new FakeServices() {
            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return new ApiReply.Ok<>(here);
            }

            @Override
            public ApiReply<String> runInside(String containerId, String script, List<String> words) {
                asked.add(words);
                if (withoutShell.contains(containerId)) {
                    return new ApiReply.Ok<>(
                            "OCI runtime exec failed: exec: \"sh\": executable file not found in $PATH");
                }
                return new ApiReply.Ok<>(String.join("\n", lines).replace("\n", "\r\n") + "\r\n");
            }
        };
        var node = new SwarmNode("n1", "n1", "worker", "active", "ready", "", 1, Set.of(), null, SwarmNode.Traits.NONE);
        var seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "n1",
                "",
                List.of(),
                List.of(node),
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER);
        checks = new ClientSensor(gateway, _ -> true, Threads.of(ForkJoinPool.commonPool()))
                .check(seen, new Workload(services, tasks, true), true);
        return checks.stream().filter(check -> !check.good()).toList();
    }

    private static String found(String service, String... addresses) {
        return "name " + service + "\n" + NSLOOKUP
                + Stream.of(addresses)
                        .map(address -> "Name:      tasks." + service + "\nAddress: " + address + "\n")
                        .collect(Collectors.joining())
                + "\n*** Can't find tasks." + service + ": No answer";
    }

    @Test
    void everyNameAndAddressOfTheNetworkIsAskedFor() {
        List<CheckResult> faults =
                faults(found("web", "10.0.1.3", "10.0.1.4"), "name db", "10.0.1.7  STREAM tasks.db", "asked");
        assertThat(faults).isEmpty();
        assertThat(asked).containsExactly(List.of("web", "db", "10.0.1.3", "10.0.1.4", "10.0.1.7", "@web", "@db"));
    }

    /** Clients use the service's virtual address, which this host's load balancer forwards. */
    @Test
    void aNameWhoseConnectionsHangIsNotReachedAlthoughItsTasksAnswer() {
        assertThat(faults(
                        found("web", "10.0.1.3", "10.0.1.4"),
                        "address 10.0.1.3",
                        "address 10.0.1.4",
                        "lossy web",
                        "asked"))
                .singleElement()
                .satisfies(fault -> {
                    assertThat(fault.kind()).isEqualTo(CheckResult.Kind.ADDRESS);
                    assertThat(fault.text()).contains("web", "hang");
                });
    }

    @Test
    void aNameThatWasNotConnectedToIsNamed() {
        faults(found("db", "10.0.1.7"), "address 10.0.1.7", "untried @db", "asked");
        assertThat(checks)
                .extracting(CheckResult::text)
                .anyMatch(text -> text.startsWith("not checked: connections to db,"));
    }

    /** As with a network card whose checksum offload is broken for VXLAN. No task is restarted for it. */
    @Test
    void aTaskThatAnswersPingsButNoTcpIsNotReached() {
        assertThat(faults(
                        found("web", "10.0.1.3", "10.0.1.4"),
                        "address 10.0.1.3",
                        "address 10.0.1.4",
                        "no-tcp 10.0.1.4",
                        "asked"))
                .singleElement()
                .satisfies(fault -> {
                    assertThat(fault.kind()).isEqualTo(CheckResult.Kind.ADDRESS);
                    assertThat(fault.text()).contains("[10.0.1.4]", "not TCP", "ethtool");
                });
    }

    @Test
    void imagesWithoutAShellDoNotEndTheSearchForOneThatHasIt() {
        for (int i = 2; i <= 4; i++) {
            here.add(new TaskContainer("c" + i, "web1", "web", "web", "n1", false));
        }
        withoutShell.addAll(List.of("c1", "c2", "c3"));
        assertThat(faults(found("web", "10.0.1.9"), "asked")).isNotEmpty();
        withoutShell.add("c4");
        assertThat(faults("asked")).isEmpty();
        assertThat(checks).extracting(CheckResult::state).containsExactly(CheckResult.State.NOT_CHECKED);
    }

    @Test
    void aNameThatLeadsElsewhereAndATaskThatIsSilentAreFaults() {
        List<CheckResult> faults = faults(
                found("web", "10.0.1.3", "10.0.1.9"),
                found("db", "10.0.1.7"),
                "address 10.0.1.7",
                "silent 10.0.1.7",
                "asked");
        assertThat(faults)
                .extracting(CheckResult::kind)
                .containsExactly(CheckResult.Kind.NAME, CheckResult.Kind.ADDRESS);
        assertThat(faults).extracting(CheckResult::service).containsExactly("web", "db");
        assertThat(faults.getFirst().text()).contains("[10.0.1.3, 10.0.1.9]", "[10.0.1.3, 10.0.1.4]");
    }

    /** Clients ask for {@code web}, which Docker keeps apart from {@code tasks.web}. */
    @Test
    void theNameThatClientsUseMustBeFoundToo() {
        List<CheckResult> faults = faults(
                found("web", "10.0.1.3", "10.0.1.4"),
                "service web\n" + NSLOOKUP + "** server can't find web.: NXDOMAIN",
                found("db", "10.0.1.7"),
                "service db\n" + NSLOOKUP + "Name: db.\nAddress: 10.0.1.6",
                "asked");
        assertThat(faults)
                .extracting(CheckResult::text)
                .containsExactly(
                        "name web, asked in web: not found, although its tasks are; if that lasts: docker service update --force web");
    }

    /** Each silent address takes 4 of the script's 8 s, so on a dead network it never gets through them all. */
    @Test
    void aSilentTaskIsAFaultEvenIfTheOthersWereNotTried() {
        assertThat(faults(found("web", "10.0.1.3", "10.0.1.4"), "address 10.0.1.4", "silent 10.0.1.4", "asked"))
                .extracting(CheckResult::kind)
                .containsExactly(CheckResult.Kind.ADDRESS);
    }

    @Test
    void aContainerThatFindsNoNameAtAllIsTheFaultAndNotEachName() {
        assertThat(faults("name db", ";; connection timed out", "asked"))
                .singleElement()
                .satisfies(check -> assertThat(check.text()).startsWith("no name"));
    }

    @Test
    void whatCannotBeAskedSaysNothing() {
        assertThat(faults("OCI runtime exec failed: \"sh\": executable file not found in $PATH"))
                .isEmpty();
        assertThat(faults("name web", "name db")).as("cut off").isEmpty();
        here.set(0, new TaskContainer("c1", "web1", "web", "web", "n1", true));
        asked.clear();
        assertThat(faults("asked")).isEmpty();
        assertThat(asked).as("a paused container").isEmpty();
    }

    @Test
    void aTaskThatIsStillStartingIsNotMissedByName() {
        tasks.add(
                new SwarmTask("db2", "db", "n1", 1, "running", "starting", "", Instant.EPOCH, Map.of("n", "10.0.1.8")));
        assertThat(faults(found("web", "10.0.1.3", "10.0.1.4"), found("db", "10.0.1.7"), "asked"))
                .isEmpty();
    }

    @Test
    void aTaskOfAnotherServiceWithTheNameAsAnAliasIsNoFault() {
        assertThat(faults(found("web", "10.0.1.3", "10.0.1.4", "10.0.1.7"), found("db", "10.0.1.7"), "asked"))
                .isEmpty();
    }

    /** As seen: of 14 tasks an image's {@code nslookup} listed 10, since a DNS answer has 512 bytes. */
    @Test
    void anAnswerThatHasNoRoomForAllTasksIsRight() {
        String name = "shop_frontend-gateway";
        List<String> addresses =
                IntStream.range(0, 14).mapToObj(i -> "10.0.1." + (100 + i)).toList();
        services = List.of(service("web"), service("db"), service(name));
        addresses.forEach(address -> tasks.add(task(name, address, address)));
        String[] ten = addresses.subList(0, 10).toArray(String[]::new);
        assertThat(faults(found(name, ten), "asked")).isEmpty();
        assertThat(faults(found(name, "10.0.1.100", "10.0.1.99"), "asked")).hasSize(1);
    }

    /** It runs under the first process of somebody else's image, which may reap nobody. */
    @Test
    void theScriptLeavesNoProcessBehind() {
        assertThat(InContainerCheck.SCRIPT).doesNotContain("timeout", " | ", " &\n", "$(command", "`");
    }

    @Test
    void whatTheScriptDidNotGetToIsNamed() {
        assertThat(faults(found("web", "10.0.1.3", "10.0.1.4"), "asked")).isEmpty();
        assertThat(checks)
                .extracting(CheckResult::text)
                .anyMatch(text -> text.startsWith("not checked: names of db,"))
                .anyMatch(text -> text.startsWith("not checked: tasks of db, web,"));
    }
}
