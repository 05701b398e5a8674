package dev.holdfast.swarm.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the comparison of two Swarm inventories. */
class SwarmInventoryTest {

    private static final SwarmInventory.Item WEB = new SwarmInventory.Item("service", "s1", "web", "original");
    private static final SwarmInventory.Item DB = new SwarmInventory.Item("service", "s2", "db", "original");
    private static final SwarmInventory.Item CHANGED_DB = new SwarmInventory.Item("service", "s2", "db", "changed");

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
        SwarmInventory original = inventory(WEB, DB);
        SwarmInventory changed = inventory(WEB, CHANGED_DB);

        assertThat(original.missingFrom(changed)).containsExactly(DB);
        assertThat(original.differencesTo(changed)).containsExactly(DB);
        assertThat(changed.missingFrom(original)).containsExactly(CHANGED_DB);
        assertThat(changed.differencesTo(original)).containsExactly(CHANGED_DB);
    }

    private static SwarmInventory inventory(SwarmInventory.Item... items) {
        return new SwarmInventory(List.of(items));
    }
}
