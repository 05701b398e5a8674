package dev.holdfast.vrrp.engine;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Gives every condition that a test of this module waits for a minute, if the test says nothing else: the deadline is
 * for what never comes, and not for a busy machine. JUnit finds this class by the file in META-INF/services.
 */
public final class Patience implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    }
}
