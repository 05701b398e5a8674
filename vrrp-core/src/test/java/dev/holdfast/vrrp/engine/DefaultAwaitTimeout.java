package dev.holdfast.vrrp.engine;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Raises Awaitility's default timeout to one minute for this module, so that a timeout means that a condition never
 * became true, and not that the machine was busy. JUnit loads this class through META-INF/services.
 */
public final class DefaultAwaitTimeout implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    }
}
