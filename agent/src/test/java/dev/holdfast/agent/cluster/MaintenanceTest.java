package dev.holdfast.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Freezes the state file of {@link Maintenance}. The file is empty, so its name is its whole format. */
class MaintenanceTest {
    /** Hosts are typically upgraded during maintenance mode, and must not take their VIPs back when they restart. */
    @Test
    void keepsMarkerFileNameAcrossVersions() {
        assertThat(Maintenance.MARKER_FILE).isEqualTo("maintenance");
    }
}
