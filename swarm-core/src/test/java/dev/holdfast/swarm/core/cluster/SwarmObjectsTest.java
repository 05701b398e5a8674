package dev.holdfast.swarm.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the comparison of two Swarm inventories. */
class SwarmObjectsTest {

    private static final SwarmObjects.Item WEB = new SwarmObjects.Item("service", "s1", "web", "original");
    private static final SwarmObjects.Item DB = new SwarmObjects.Item("service", "s2", "db", "original");
    private static final SwarmObjects.Item CHANGED_DB = new SwarmObjects.Item("service", "s2", "db", "changed");

    @Test
    void findsNothingInEqualInventories() {
        assertThat(inventory(WEB, DB).missingFrom(inventory(WEB, DB))).isEmpty();
        assertThat(inventory(WEB, DB).differencesTo(inventory(WEB, DB))).isEmpty();
    }

    @Test
    void reportsObjectThatOtherSideLacks() {
        assertThat(inventory(WEB, DB).missingFrom(inventory(WEB))).containsExactly(DB);
        assertThat(inventory(WEB, DB).differencesTo(inventory(WEB))).containsExactly(DB);
    }

    @Test
    void reportsExtraObjectOfOtherSideOnlyAsDifference() {
        assertThat(inventory(WEB).missingFrom(inventory(WEB, DB))).isEmpty();
        assertThat(inventory(WEB).differencesTo(inventory(WEB, DB))).containsExactly(DB);
    }

    @Test
    void reportsChangedObjectOnBothSides() {
        SwarmObjects original = inventory(WEB, DB);
        SwarmObjects changed = inventory(WEB, CHANGED_DB);

        assertThat(original.missingFrom(changed)).containsExactly(DB);
        assertThat(original.differencesTo(changed)).containsExactly(DB);
        assertThat(changed.missingFrom(original)).containsExactly(CHANGED_DB);
        assertThat(changed.differencesTo(original)).containsExactly(CHANGED_DB);
    }

    private static SwarmObjects inventory(SwarmObjects.Item... items) {
        return new SwarmObjects(List.of(items));
    }
}
