package dev.holdfast.agent.history;

import dev.holdfast.agent.history.Event.Kind;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the problems that begin or end in a snapshot, and says how long each change must last before it is recorded. Pure. */
final class ProblemDetector {
    private static final String QUORUM = "quorum";
    private static final String MANAGERS = "managers";

    /** Until the next look. */
    private static final Duration BRIEFLY = Duration.ofSeconds(4);

    /** Longer than the pause of the checks after a node has come or gone. */
    private static final Duration A_WHILE = Duration.ofSeconds(19);

    /** Longer than a usual deployment or election, and than the time between two comparisons of the hosts. */
    private static final Duration LONG = Duration.ofSeconds(44);

    /** Tasks that are missing later are not put down to a lost host. */
    private static final Duration BLAME = Duration.ofMinutes(5);

    /** Each service can cause one of these. */
    private static final Set<Kind> LIMITED = EnumSet.of(Kind.ERROR, Kind.TO_DO);

    private static final int MAX_OF_A_KIND = 20;

    /** Only a leader shows these, and they come and go with ordinary changes. */
    private static final Set<Code> FROM_LEADER = EnumSet.of(
            Code.NODE_DOWN,
            Code.NETWORK_BROKEN,
            Code.SERVICE_UNREACHED,
            Code.SERVICES_NOT_WHOLE,
            Code.WAITS_FOR_HOST,
            Code.DATA_LEFT_BEHIND);

    /** A beginning or an end, which counts once it has been seen for {@code hold}. */
    record Change(Fact fact, Duration hold) {}

    private final HostSnapshot snapshot;
    private final String self;
    private final Map<String, Note> open;
    private final List<String> silent;
    private final Map<String, Change> seen = new LinkedHashMap<>();

    private ProblemDetector(HostSnapshot snapshot, Map<String, Note> open) {
        this.snapshot = snapshot;
        this.self = snapshot.self();
        this.open = open;
        this.silent = snapshot.silent();
    }

    /** {@return how the snapshot differs from the problems that are {@code open} in the history} */
    static List<Change> changes(HostSnapshot snapshot, Map<String, Note> open) {
        ProblemDetector now = new ProblemDetector(snapshot, open);
        now.hosts();
        snapshot.round().ifPresent(now::swarm);
        snapshot.findings().forEach(now::finding);
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        open.values().forEach(note -> counts.merge(note.fact().kind(), 1, Integer::sum));
        List<Change> changes = new ArrayList<>();
        for (Change change : now.seen.values()) {
            Kind kind = change.fact().kind();
            if (!open.containsKey(change.fact().key())
                    && (!LIMITED.contains(kind) || counts.merge(kind, 1, Integer::sum) <= MAX_OF_A_KIND)) {
                changes.add(change);
            }
        }
        open.values().stream()
                .map(Note::fact)
                .filter(began -> !now.seen.containsKey(began.key()))
                .forEach(began -> now.end(began).ifPresent(changes::add));
        return changes;
    }

    private void see(Kind kind, String key, String text, Duration age, Duration hold) {
        Fact fact = new Fact(Fact.Step.BEGINS, kind, key, text, age);
        seen.putIfAbsent(fact.key(), new Change(fact, hold));
    }

    private void hosts() {
        // One of a pair can tell that the fault is its own only by its link.
        if ((silent.size() > 1 || (snapshot.linkDown() && !silent.isEmpty()))
                && silent.equals(snapshot.members())
                && silent.stream().noneMatch(host -> open.containsKey(Fact.HOST + host))) {
            lose(
                    Fact.ALONE + self,
                    silent.getFirst(),
                    self + " has lost contact with all other hosts (" + Excerpt.join(", ", silent)
                            + "): they are down, or it is cut off");
            return;
        }
        for (String host : silent) {
            lose(
                    Fact.HOST + host,
                    host,
                    host
                            + (hasLeft(host)
                                    ? " is away: its agent was stopped"
                                    : " is lost: " + self + " hears nothing from it"));
        }
    }

    /** An upgrade is no news. And after a start or a cut, the hosts are heard one by one: slowly, while they boot. */
    private void lose(String key, String host, String text) {
        boolean justLost = snapshot.silence(host)
                .filter(time -> time.compareTo(A_WHILE) < 0)
                .isPresent();
        see(
                Kind.HOST_LOST,
                key,
                text,
                hasLeft(host) ? Duration.ZERO : snapshot.silence(host).orElse(Duration.ZERO),
                hasLeft(host) ? A_WHILE : justLost ? BRIEFLY : LONG);
    }

    private boolean hasLeft(String host) {
        return snapshot.hosts().named(host).map(Hosts.Host::left).isPresent();
    }

    private void swarm(Round round) {
        World world = round.world();
        Timed<Engine.Reading> poll = world.engine().poll();
        Optional<History.Entry> force = world.history()
                .running()
                .filter(entry -> entry.action() == Action.FORCE)
                .or(() -> world.history()
                        .last(Action.FORCE)
                        .filter(entry -> entry.result() != Result.FAILURE
                                && entry.ended().isWithin(BRIEFLY.multipliedBy(2), snapshot.now())));
        if (poll != null && world.engine().is(SwarmState.NO_LEADER) && snapshot.isBlind()) {
            // A host that returns has an old view, until it hears the one that has healed.
            boolean heardAll =
                    silent.stream().allMatch(host -> snapshot.silence(host).isPresent());
            Duration hold = force.isPresent() ? Duration.ZERO : heardAll ? BRIEFLY : A_WHILE;
            // Docker takes up to 45 s to notice the loss of a host.
            Duration noticed = snapshot.now().since(poll.since());
            Duration age = losses().filter(time ->
                            time.compareTo(noticed) > 0 && time.minus(noticed).toMinutes() < 1)
                    .min(Comparator.naturalOrder())
                    .orElse(noticed);
            see(Kind.QUORUM_LOST, QUORUM, "the Swarm has lost its quorum, as far as " + self + " can see", age, hold);
            refusal(round.plan(Rules.FORCE));
            // A host that is cut off would miss all that runs elsewhere.
            if (world.settings().heal().effectiveWitnesses().stream().allMatch(witness -> answers(witness, world))) {
                lack(
                        Outage.of(world, world.engine().leaderSeen()).missing(),
                        sinceLoss().orElse(snapshot.now().since(world.engine().leaderSeen())),
                        hold);
            }
        } else if (!silent.isEmpty() && !world.nodes().stream().allMatch(SwarmNode::isReady)) {
            sinceLoss()
                    .ifPresent(age -> ServiceHealth.of(world)
                            .ifPresent(health -> lack(
                                    health.faults().stream()
                                            .filter(fault ->
                                                    fault.countsTasks() && fault.state() == CheckResult.State.FAILED)
                                            .map(CheckResult::service)
                                            .toList(),
                                    age,
                                    Duration.ZERO)));
        }
        // The force has its own line. Only the end of what it costs gets another.
        force.ifPresent(entry -> see(Kind.FORCED, MANAGERS, "", snapshot.now().since(entry.begun()), Duration.ZERO));
        force.filter(entry -> !entry.call().tasks().isEmpty())
                .ifPresent(entry -> see(
                        Kind.SERVICES_DOWN, Fact.SERVICES, "", snapshot.now().since(entry.begun()), Duration.ZERO));
    }

    private static boolean answers(Witness witness, World world) {
        return world.answer(new Question.AskWitness(witness))
                .filter(answer -> answer.outcome() == Witness.Outcome.ANSWERED)
                .isPresent();
    }

    private Optional<Duration> sinceLoss() {
        return losses().max(Comparator.naturalOrder());
    }

    /** {@return how long ago each host was lost, if lately} It dies up to a second after its last report. */
    private Stream<Duration> losses() {
        return silent.stream()
                .flatMap(host -> snapshot.silence(host).stream())
                .filter(time -> time.compareTo(BLAME) < 0)
                .map(time -> time.minusSeconds(1));
    }

    private void lack(List<String> services, Duration age, Duration hold) {
        List<String> news = services.stream()
                .distinct()
                .filter(service -> !hasOwnError(service))
                .toList();
        if (!news.isEmpty()) {
            see(Kind.SERVICES_DOWN, Fact.SERVICES, "services have lost tasks: " + Excerpt.join(", ", news), age, hold);
        }
    }

    private boolean hasOwnError(String service) {
        return finds(Code.WAITS_FOR_HOST, service)
                || FROM_LEADER.stream().anyMatch(code -> open.containsKey(code.label() + "/" + service));
    }

    private boolean finds(Code code, String service) {
        return snapshot.findings().stream()
                .anyMatch(found -> found.code() == code && found.subject().equals(service));
    }

    private void refusal(Plan plan) {
        String key = "heal/" + plan.reasonLabel() + "@" + self;
        switch (plan) {
            case Plan.Refuse _ ->
                see(Kind.REFUSED, key, self + " does not heal the Swarm: " + plan.withLabel(), Duration.ZERO, BRIEFLY);
            case Plan.Would _ ->
                see(
                        Kind.REFUSED,
                        key,
                        self + " would heal the Swarm, but its policy is observe",
                        Duration.ZERO,
                        BRIEFLY);
            case Plan.Wait _
            when plan.reason() != Reason.HOLD && plan.reason() != Reason.STALE_EVIDENCE ->
                see(
                        Kind.REFUSED,
                        key,
                        self + " does not heal the Swarm yet: " + plan.withLabel(),
                        Duration.ZERO,
                        A_WHILE);
            default -> {}
        }
    }

    private void finding(Finding found) {
        Code code = found.code();
        Kind kind = switch (code) {
            case FORCED_BY_OTHERS, QUORUM_OVERRULED -> Kind.FORCED;
            case REPAIR_REFUSED -> Kind.REFUSED;
            default -> code.severity() == Code.Severity.ERROR ? Kind.ERROR : Kind.TO_DO;
        };
        // The hosts share their settings, so they tend to have the same thing to do.
        String key = kind == Kind.TO_DO ? code.label() + "/" + found.subject() : found.key();
        boolean explained = hasOtherLine(found) || (kind == Kind.TO_DO && (!silent.isEmpty() || snapshot.isBlind()));
        if (explained && !open.containsKey(key)) {
            return;
        }
        String text = code == Code.SWARM_NO_LEADER
                ? self + " has no contact with a leader of the Swarm"
                : Layout.sentence(found);
        // Swarm is slow to call a node down. If the history has the outage already, the wait counts from that.
        Duration age = code == Code.WAITS_FOR_HOST && !open.containsKey(Fact.SERVICES)
                ? sinceLoss().orElse(Duration.ZERO)
                : Duration.ZERO;
        see(kind, key, text + " [" + code.label() + "]", age, kind == Kind.TO_DO ? LONG : hold(found));
    }

    private static Duration hold(Finding found) {
        return switch (found.code()) {
            case DOCKER_DOWN, WAITS_FOR_HOST -> A_WHILE;
            case SWARM_NO_LEADER -> LONG;
            default -> FROM_LEADER.contains(found.code()) || found.host().isEmpty() ? LONG : BRIEFLY;
        };
    }

    private boolean hasOtherLine(Finding found) {
        return switch (found.code()) {
            case HOST_SILENT -> true;
            case SWARM_NO_LEADER -> open.containsKey(QUORUM);
            case NODE_DOWN -> !silent.isEmpty() || snapshot.anotherReports(SwarmState.DOCKER_DOWN);
            case SERVICES_NOT_WHOLE -> finds(Code.WAITS_FOR_HOST, found.subject());
            default -> false;
        };
    }

    /** {@return the end of a problem that is not seen; empty if this host can't tell} */
    private Optional<Change> end(Fact began) {
        String key = began.key();
        String subject = key.substring(key.indexOf('/') + 1);
        String label = key.replaceFirst("/.*", "");
        return switch (began.kind()) {
            case HOST_LOST -> {
                if (key.startsWith(Fact.ALONE)) {
                    yield over(
                            Kind.HOST_BACK,
                            key,
                            silent.equals(snapshot.members()) ? "" : self + " hears other hosts again",
                            // An agent that starts knows no members until its channel is open.
                            snapshot.members().isEmpty() ? A_WHILE : Duration.ZERO);
                }
                yield snapshot.members().contains(subject)
                        ? over(Kind.HOST_BACK, key, subject + " is back", Duration.ZERO)
                        : over(Kind.HOST_BACK, key, "", A_WHILE);
            }
            case QUORUM_LOST -> {
                boolean back = snapshot.anotherReports(SwarmState.HAS_LEADER)
                        || snapshot.world().filter(World::hasLeader).isPresent();
                yield snapshot.isBlind()
                        ? Optional.empty()
                        : over(
                                Kind.QUORUM_BACK,
                                key,
                                back ? "the Swarm has a leader again, as " + self + " sees" : "",
                                Duration.ZERO);
            }
            case SERVICES_DOWN -> snapshot.isBlind() ? Optional.empty() : servicesBack();
            case FORCED -> key.equals(MANAGERS) ? managersBack() : over(Kind.FORCED, key, "", LONG);
            case TO_DO ->
                snapshot.isBlind()
                        ? Optional.empty()
                        : over(Kind.DONE, key, "the warning " + label + " is over (" + subject + ")", LONG);
            case ERROR ->
                (snapshot.isBlind() && FROM_LEADER.contains(began.code()))
                                || (key.startsWith(Fact.WAITS) && finds(Code.SERVICES_NOT_WHOLE, subject))
                        ? Optional.empty()
                        : over(
                                Kind.ERROR_OVER,
                                key,
                                key.startsWith(Fact.WAITS)
                                        ? "the service " + subject + " no longer waits for its host"
                                        : "the error " + label + " is over (" + subject.replace("@", " on ") + ")",
                                A_WHILE);
            default -> over(began.kind(), key, "", LONG);
        };
    }

    private Optional<Change> managersBack() {
        List<SwarmNode> managers = snapshot.world().stream()
                .flatMap(world -> world.nodes().stream())
                .filter(SwarmNode::isManagerByRole)
                .toList();
        if (snapshot.isBlind() || !managers.stream().allMatch(node -> node.manager() != null && node.isHealthy())) {
            return Optional.empty();
        }
        String names = Excerpt.join(
                ", ", managers.stream().map(SwarmNode::name).sorted().toList());
        return over(
                Kind.MANAGERS_BACK,
                MANAGERS,
                managers.size() < 2 ? "" : "all managers are back (" + names + ")",
                A_WHILE);
    }

    private Optional<Change> servicesBack() {
        ServiceHealth health = snapshot.world()
                .filter(World::hasLeader)
                .flatMap(ServiceHealth::of)
                .orElse(null);
        if (health == null) {
            // This host is no manager any more.
            return over(Kind.SERVICES_BACK, Fact.SERVICES, "", LONG);
        }
        List<String> lacking = health.faults().stream()
                .map(CheckResult::service)
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
        if (!health.isKnown()
                || !health.networkUp()
                || health.faults().stream().anyMatch(fault -> fault.state() == CheckResult.State.NOT_KNOWN_YET)
                || !lacking.stream().allMatch(this::hasOwnError)
                || lacking.size() >= Math.max(1, health.services())) {
            return Optional.empty();
        }
        return over(
                Kind.SERVICES_BACK,
                Fact.SERVICES,
                lacking.isEmpty()
                        ? "all services run again"
                        : "all services but " + Excerpt.join(", ", lacking) + " run again",
                A_WHILE);
    }

    private static Optional<Change> over(Kind kind, String key, String text, Duration hold) {
        return Optional.of(new Change(new Fact(Fact.Step.ENDS, kind, key, text, Duration.ZERO), hold));
    }
}
