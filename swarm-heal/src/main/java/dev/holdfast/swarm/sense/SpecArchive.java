package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.DroppedChange.ChangeType;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Archives the specs of services, secrets, configs and networks that change while a manager is <em>lost</em>
 * (unreachable from the quorum). If that manager forces a new cluster and then reconnects, Docker replaces the Swarm's
 * state with the manager's older state and drops those changes. The archive reports which changes are missing, so that
 * an operator can redeploy them.
 *
 * <p>Each {@link #scanAndUpdate} reads all objects, and compares their <em>fingerprints</em> with the previous
 * scan's. A fingerprint is a hash of the spec or, for a secret, its ID. A change goes through these stages:
 *
 * <ol>
 *   <li>It is <em>at risk</em> from when a scan finds it. It expires after {@link #LOSS_DETECTION_DELAY}, but not
 *       while a manager is lost.
 *   <li>It counts as <em>dropped</em> once a forced recovery is detected, unless it has survived that.
 *   <li>A dropped change is forgotten as soon as the Swarm reflects it, or an operator dismisses it.
 * </ol>
 *
 * <p>Specs may contain passwords. They are written only to {@value #FILE} and shown only to root, by
 * {@code holdfast dropped}. The file exists only while a manager is lost or dropped changes remain. All mutable
 * state is guarded by this object's lock.
 */
public final class SpecArchive {
    /** The file in the state directory; only its owner can read it. */
    public static final String FILE = "kept-specs.json";

    /** The leader notices a loss late, so changes made up to this long before it are archived too. */
    private static final Duration LOSS_DETECTION_DELAY = Duration.ofMinutes(2);
    /** The limit on the total size of the archived specs. Beyond it, changes are recorded without their specs. */
    private static final int MAX_SPEC_CHARS = 1 << 20;

    /** The limit on the number of archived changes. Further changes are not recorded. */
    private static final int MAX_CHANGES = 2_000;

    private static final Comparator<DroppedChange> REDEPLOY_ORDER = Comparator.comparingInt(SpecArchive::redeployRank)
            .thenComparing(DroppedChange::kind)
            .thenComparing(DroppedChange::name);

    /**
     * A change to one object.
     *
     * @param summary the object's kind and name, and how it changed
     * @param oldFingerprint the fingerprint before the change; absent if the object was not known
     * @param newSpec the spec after the change; absent if the object was removed
     */
    record Change(DroppedChange summary, Optional<String> oldFingerprint, Optional<Spec> newSpec, Instant at) {

        /** Returns whether the Swarm reflects this change, given the object's fingerprint if the object exists. */
        private boolean isInEffect(Optional<String> fingerprint) {
            boolean wasRemoval = newSpec.isEmpty();
            boolean objectExists = fingerprint.isPresent();
            if (wasRemoval) {
                return !objectExists;
            }
            if (!objectExists) {
                return false;
            }
            if (summary.kind().isSecret()) {
                // A redeployed secret gets a new ID and its content is unreadable, so any ID but the old one counts.
                return !fingerprint.equals(oldFingerprint);
            }
            return fingerprint.equals(newSpec.map(Spec::fingerprint));
        }

        /**
         * Returns whether the manager that forced a new cluster had received this change, given the object as it is
         * afterward. An operator may have updated a service again since, in which case its previous spec is the proof.
         */
        private boolean hasSurvivedIn(Spec current) {
            if (newSpec.isEmpty()) {
                return false;
            }
            Optional<String> actual = Optional.of(current.fingerprint());
            Optional<String> expected = newSpec.map(Spec::fingerprint);
            // If the change was a rollback, the previous spec matches it even though it was dropped.
            boolean mayBeRollback = oldFingerprint.isEmpty()
                    || oldFingerprint.equals(actual)
                    || oldFingerprint.equals(expected)
                    || newSpec.get().previousFingerprint().equals(actual);
            return expected.equals(actual) || (expected.equals(current.previousFingerprint()) && !mayBeRollback);
        }

        private Change withOldFingerprint(Optional<String> fingerprint) {
            return new Change(summary, fingerprint, newSpec, at);
        }

        private Optional<Secret> json() {
            return newSpec.flatMap(Spec::json);
        }

        private int jsonLength() {
            return json().map(json -> json.reveal().length()).orElse(0);
        }

        private Change withoutJson() {
            return new Change(summary, oldFingerprint, newSpec.map(Spec::withoutJson), at);
        }
    }

    /**
     * The content of the file. All maps are keyed by {@link DroppedChange#subject}.
     *
     * @param objects the objects that the last scan found, without their JSON
     * @param managerLost whether a manager was lost during the last scan
     * @param changes the changes that a future forced recovery could drop
     * @param forceNoticedAt identifies the forced recovery that {@code dropped} belongs to
     * @param dropped the changes that this recovery dropped and that are still missing
     */
    record State(
            Optional<String> clusterId,
            Map<String, Spec> objects,
            boolean managerLost,
            Map<String, Change> changes,
            Optional<Instant> forceNoticedAt,
            Map<String, Change> dropped) {
        static final State INITIAL = new State(Optional.empty(), Map.of(), false, Map.of(), Optional.empty(), Map.of());
    }

    /** What a query reveals about forced recoveries, compared with the previous scan. */
    private enum ForceStatus {
        /** A forced recovery has replaced the Swarm's state since the previous scan. */
        NEWLY_DETECTED,
        /** The known recovery, if any, needs no more attention: its dropped changes were redeployed or dismissed. */
        SETTLED,
        /** The query gives no reason to add or clear dropped changes. */
        UNCHANGED;

        static ForceStatus of(Query.FindDroppedChanges query, State previous) {
            boolean isKnownForce = query.forceNoticedAt().equals(previous.forceNoticedAt());
            boolean needsAttention = query.unresolved();
            if (isKnownForce) {
                return needsAttention ? UNCHANGED : SETTLED;
            }
            return needsAttention ? NEWLY_DETECTED : UNCHANGED;
        }
    }

    private final HealEnvironment environment;
    /** The current archive; null until {@link #state()} has loaded it. */
    private @Nullable State state;
    /** The content of the file, or null if there is none. It lags behind the state after a failed write. */
    private @Nullable State onDisk;

    SpecArchive(HealEnvironment environment) {
        this.environment = environment;
    }

    /** Returns the JSON spec of a dropped change, if it was archived. */
    public synchronized Optional<Secret> findSpec(String subject) {
        return Optional.ofNullable(state().dropped().get(subject)).flatMap(Change::json);
    }

    private State state() {
        if (state == null) {
            onDisk = environment.stateDirectory().tryLoad(FILE, State.class).orElse(null);
            state = Objects.requireNonNullElse(onDisk, State.INITIAL);
        }
        return state;
    }

    /** Scans all specs, updates the archive, and returns the dropped changes in an order suitable for redeploying. */
    synchronized ApiReply<List<DroppedChange>> scanAndUpdate(Query.FindDroppedChanges query, World world) {
        State previous = state().clusterId().equals(query.clusterId()) ? state() : State.INITIAL;
        Scan scan = new Scan(previous, query, world.now().wall());
        return environment.administration().readSpecs(scan::visit).map(healthyNodeIds -> {
            if (!scan.mayFollowUndetectedForce(healthyNodeIds)) {
                store(scan.finish());
            }
            return listDroppedChanges();
        });
    }

    private List<DroppedChange> listDroppedChanges() {
        return state().dropped().values().stream()
                .map(Change::summary)
                .sorted(REDEPLOY_ORDER)
                .toList();
    }

    /** Services are removed first, which frees their ports. The objects that services use are removed last. */
    private static int redeployRank(DroppedChange change) {
        if (change.type() != ChangeType.REMOVED) {
            return 0;
        }
        return change.kind() == DroppedChange.Kind.SERVICE ? -1 : 1;
    }

    /** Adopts the state, and writes or deletes the file. After a failure, the next scan tries again. */
    private void store(State next) {
        state = next;
        boolean needsFile = next.managerLost() || !next.dropped().isEmpty();
        if (needsFile && !next.equals(onDisk)) {
            writeFile(next);
        } else if (!needsFile && onDisk != null) {
            deleteFile();
        }
    }

    private void writeFile(State content) {
        boolean saved = environment.stateDirectory().trySave(FILE, content);
        if (saved) {
            onDisk = content;
        }
    }

    private void deleteFile() {
        try {
            environment.stateDirectory().delete(FILE);
            onDisk = null;
        } catch (IOException e) {
            StateDirectory.LOG.warn(
                    "Cannot delete {}: {}", environment.stateDirectory().pathOf(FILE), StateDirectory.describeError(e));
        }
    }

    /** One pass over the Swarm's specs. To save memory, it retains only the JSON of specs that have changed. */
    private static final class Scan {
        private final State previous;

        private final Query.FindDroppedChanges query;
        private final Instant now;
        private final ForceStatus forceStatus;
        private final Map<String, Spec> objects = new TreeMap<>();
        private final Map<String, Change> changesAtRisk;
        private final Map<String, Change> dropped;

        Scan(State previous, Query.FindDroppedChanges query, Instant now) {
            this.previous = previous;
            this.query = query;
            this.now = now;
            this.changesAtRisk = new TreeMap<>(previous.changes());
            this.dropped = new TreeMap<>(previous.dropped());
            this.forceStatus = ForceStatus.of(query, previous);

            if (forceStatus == ForceStatus.NEWLY_DETECTED) {
                dropped.putAll(changesAtRisk);
                changesAtRisk.clear();
            } else if (forceStatus == ForceStatus.SETTLED) {
                dropped.clear();
            }
            if (!previous.managerLost()) {
                Instant replicatedUpTo = now.minus(LOSS_DETECTION_DELAY);
                changesAtRisk.values().removeIf(change -> change.at().isBefore(replicatedUpTo));
            }
        }

        /**
         * Returns whether a lost manager is back and may have forced a new cluster, which the agent detects only later.
         * This scan would then have read the older state, and storing it would overwrite the real changes with their
         * rollback.
         */
        boolean mayFollowUndetectedForce(Set<String> healthyNodeIds) {
            boolean lostManagerIsBack = query.lostManagerIds().stream().anyMatch(healthyNodeIds::contains);
            return lostManagerIsBack && forceStatus != ForceStatus.NEWLY_DETECTED;
        }

        private boolean isManagerLost() {
            return !query.lostManagerIds().isEmpty();
        }

        /** Returns whether differences from the previous scan count as changes at risk. */
        private boolean shouldRecordChanges() {
            if (forceStatus == ForceStatus.NEWLY_DETECTED) {
                // The differences come from the forced recovery's rollback, and not from a user.
                return false;
            }
            // The first scan normally just sets the baseline. But if a manager is lost already, any object may have
            // changed since the loss, so all are recorded.
            return hasPreviousScan() || isManagerLost();
        }

        void visit(Spec spec) {
            objects.put(spec.subject(), spec.withoutJson());
            boolean differs = !fingerprint(previous.objects(), spec.subject()).equals(Optional.of(spec.fingerprint()));
            if (differs && shouldRecordChanges()) {
                recordChange(spec, Optional.of(spec));
            }
        }

        /** Records the removed objects, forgets the dropped changes that were redeployed, and returns the new state. */
        State finish() {
            if (shouldRecordChanges()) {
                for (Spec spec : previous.objects().values()) {
                    boolean wasRemoved = !objects.containsKey(spec.subject());
                    if (wasRemoved) {
                        recordChange(spec, /* newSpec= */ Optional.empty());
                    }
                }
            }
            if (forceStatus == ForceStatus.NEWLY_DETECTED) {
                dropped.entrySet()
                        .removeIf(entry -> Optional.ofNullable(objects.get(entry.getKey()))
                                .filter(entry.getValue()::hasSurvivedIn)
                                .isPresent());
                // After several changes to one object, only this scan shows which version the lost manager had.
                dropped.replaceAll((subject, change) -> change.withOldFingerprint(fingerprint(objects, subject)));
            }
            dropped.values()
                    .removeIf(change -> change.isInEffect(
                            fingerprint(objects, change.summary().subject())));
            return new State(
                    query.clusterId(), objects, isManagerLost(), changesAtRisk, query.forceNoticedAt(), dropped);
        }

        /** Records a change in place of any earlier change to the object. An empty {@code newSpec} is a removal. */
        private void recordChange(Spec object, Optional<Spec> newSpec) {
            Optional<Change> earlier = Optional.ofNullable(changesAtRisk.remove(object.subject()));
            if (changesAtRisk.size() + dropped.size() >= MAX_CHANGES) {
                return;
            }
            Optional<String> oldFingerprint = fingerprintOnLostManager(object, earlier);
            DroppedChange summary = new DroppedChange(object.kind(), object.name(), classify(oldFingerprint, newSpec));
            Change change = new Change(summary, oldFingerprint, newSpec, now);
            int usedChars = Stream.concat(changesAtRisk.values().stream(), dropped.values().stream())
                    .mapToInt(Change::jsonLength)
                    .sum();
            boolean fits = usedChars + change.jsonLength() <= MAX_SPEC_CHARS;
            changesAtRisk.put(object.subject(), fits ? change : change.withoutJson());
        }

        /** Returns the fingerprint that the object presumably has on a lost manager. */
        private Optional<String> fingerprintOnLostManager(Spec object, Optional<Change> earlier) {
            if (earlier.isPresent() && previous.managerLost()) {
                // The lost manager missed the earlier change too, so it still has the version from before that.
                return earlier.get().oldFingerprint();
            }
            // Otherwise, assume the version of the previous scan. If the object had been removed by then, a manager may
            // have missed that, so use the version that was removed.
            return fingerprint(previous.objects(), object.subject()).or(() -> earlier.flatMap(Change::oldFingerprint));
        }

        private ChangeType classify(Optional<String> oldFingerprint, Optional<Spec> newSpec) {
            if (newSpec.isEmpty()) {
                return ChangeType.REMOVED;
            }
            return oldFingerprint.isEmpty() && hasPreviousScan() ? ChangeType.CREATED : ChangeType.CHANGED;
        }

        private boolean hasPreviousScan() {
            return !previous.objects().isEmpty();
        }

        private static Optional<String> fingerprint(Map<String, Spec> specs, String subject) {
            return Optional.ofNullable(specs.get(subject)).map(Spec::fingerprint);
        }
    }
}
