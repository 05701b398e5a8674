package dev.holdfast.lab.chaos;

import dev.holdfast.lab.shop.Store;
import java.time.Instant;
import java.util.List;

/** Something that the {@link Checker} found to be wrong. Only those that a {@link KnownFault} examines have details. */
sealed interface Violation {

    /** Describes the violation in a clause, such as "redis lost 3 acknowledged writes". */
    String describe();

    /** A violation that has damaged data, or may have. */
    sealed interface Harm extends Violation {}

    /** A container of a stateful service started while an earlier one of that service was running on the host. */
    record Overlap(String host, Instant at, ContainerEvents.Container earlier, ContainerEvents.Container later)
            implements Harm {

        String service() {
            return later.service();
        }

        /** Returns the keys under which Holdfast may report this overlap. */
        List<String> alertKeys() {
            // Holdfast names the container that was created first, which is not always the one that started first.
            return List.of(alertKey(earlier), alertKey(later));
        }

        private static String alertKey(ContainerEvents.Container container) {
            return "volume-shared/%s/%.12s".formatted(container.service(), container.id());
        }

        @Override
        public String describe() {
            return "two containers had the volume of %s on %s at %s".formatted(service(), host, at);
        }
    }

    /** A store's server started while another server was using its volume. */
    record SecondServer(Store store, String host) implements Harm {
        @Override
        public String describe() {
            return "%s started a second server on its volume on %s".formatted(store.service(), host);
        }
    }

    /** A store started on a host that does not have its volume. */
    record StartWithoutData(Store store, String host, Instant at) implements Harm {
        @Override
        public String describe() {
            return "%s started without its data on %s at %s".formatted(store.service(), host, at);
        }
    }

    /** The Swarm no longer has a change that it had acknowledged, although no operator gave it up. */
    record DiscardedChange(ChaosCluster.Change change) implements Harm {
        @Override
        public String describe() {
            return "the Swarm has discarded %s, which %s acknowledged at %s"
                    .formatted(change.name(), change.host(), change.at());
        }
    }

    /** A store no longer has writes that it had acknowledged. */
    record LostWrites(Store store, int count) implements Harm {
        @Override
        public String describe() {
            return "%s lost %d acknowledged writes".formatted(store.service(), count);
        }
    }

    /** No container of a store answered on its own host, so it is unknown whether writes were lost. */
    record Unreadable(Store store) implements Harm {
        @Override
        public String describe() {
            return "the writes to %s cannot be read back".formatted(store.service());
        }
    }

    /** A way in which the client's requests reach a service. */
    enum Route {
        VIP,
        HOST_ADDRESS,
        STANDALONE_CONTAINER
    }

    /**
     * The client's requests to a service fail.
     *
     * @param service the name within the stack, such as {@code catalog}
     * @param hosts the hosts from which those requests may cross the overlay network
     * @param entry the host that the client sends them to
     */
    record Unreachable(String service, Route route, String entry, List<String> hosts) implements Violation {
        @Override
        public String describe() {
            return switch (route) {
                case VIP -> "%s does not answer at the VIP on %s".formatted(service, entry);
                case HOST_ADDRESS -> "%s does not serve the %s".formatted(entry, service);
                case STANDALONE_CONTAINER ->
                    "the standalone container does not answer, or does not reach the " + service;
            };
        }
    }

    /** A service runs another number of tasks than it should. */
    record TaskCount(String service, long running, int expected) implements Violation {
        @Override
        public String describe() {
            return "%s runs %d tasks instead of %d".formatted(service, running, expected);
        }
    }

    /** A critical alert was not resolved in time. */
    record OpenAlert(String key) implements Violation {
        @Override
        public String describe() {
            return "the critical alert " + key + " has not been resolved";
        }
    }

    /** Any other violation. No known fault explains it. */
    record Other(String text) implements Violation {
        @Override
        public String describe() {
            return text;
        }
    }
}
