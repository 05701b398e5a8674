package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.AlertReceiver.Message;
import dev.holdfast.lab.chaos.ChaosCluster.Delivery;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NotificationsTest {

    @Test
    void requiresEveryCriticalAlertToBeResolvedExceptTheLeftovers() {
        var notifications = new Notifications(List.of(
                alert(true, "old", "h1", "h2"), alert(false, "warning"), resolved(1, "h1", "h2"), alert(true, "h2")));

        assertThat(notifications.findUnexpectedState(Set.of("old"), Set.of("old")))
                .containsExactly(new Violation.OpenAlert("h2"));
    }

    @Test
    void requiresTheLeftoversToStayOpen() {
        var notifications = new Notifications(List.of(alert(true, "old"), resolved(1, "old")));

        assertThat(notifications.findUnexpectedState(Set.of("old", "slow"), Set.of("old")))
                .containsExactly(new Violation.Other("there is no open critical alert for old"));
    }

    @Test
    void checksEachResolvedProblemOfTheEpisodeOnItsOwn() {
        var notifications = new Notifications(List.of(resolved(1, "db"), resolved(9, "h1", "db")));

        assertThat(notifications.findFalseResolutions(Instant.ofEpochSecond(5), (key, _) -> key.equals("db")))
                .containsExactly("db was resolved at 1970-01-01T00:00:09Z, although it persisted");
    }

    @Test
    void countsOnlyCriticalAlertsAsSent() {
        var notifications = new Notifications(List.of(alert(true, "db"), resolved(1, "db"), alert(false, "h1")));

        assertThat(List.of("db", "h1", "h2"))
                .filteredOn(notifications::hasCriticalAlert)
                .containsExactly("db");
    }

    private static Delivery alert(boolean critical, String... keys) {
        return new Delivery(Instant.EPOCH, new Message("", critical, "", List.of(keys), List.of()));
    }

    private static Delivery resolved(int second, String... keys) {
        return new Delivery(Instant.ofEpochSecond(second), new Message("", false, "", List.of(), List.of(keys)));
    }
}
