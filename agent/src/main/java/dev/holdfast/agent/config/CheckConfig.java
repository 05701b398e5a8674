package dev.holdfast.agent.config;

import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;

/**
 * A service that the agent checks periodically by connecting to it.
 *
 * @param name unique among the checks
 * @param target the service to check
 * @param interval from one start to the next, 10 ms..1 d; default 1 s
 * @param timeout limit for the whole check (DNS lookup, connection, headers and body), 10 ms..1 d; default: the
 *     interval
 * @param rise successes in a row until it counts as up, 1..1000; default 1
 * @param fall failures in a row until it counts as down, 1..1000; default 1
 * @param weight -253..253, unless the tracking instance says otherwise; default 0, which means FAULT while down
 * @param reverse whether up and down are swapped, unless the tracking instance overrides it; default false
 */
public record CheckConfig(
        String name,
        Target target,
        Duration interval,
        Duration timeout,
        int rise,
        int fall,
        int weight,
        boolean reverse)
        implements TrackerConfig {

    /** The service to check. */
    public sealed interface Target {}

    /**
     * A GET that must be answered in full; redirects are not followed.
     *
     * @param url http or https, with a host and without a user
     * @param lowest the lowest accepted status, 100..599
     * @param highest the highest accepted status, not below the lowest
     * @param tlsVerify whether the certificate must be valid and match the URL's host; default true
     */
    public record Http(URI url, int lowest, int highest, boolean tlsVerify) implements Target {}

    /**
     * A connection that must be accepted.
     *
     * @param endpoint unresolved: the name is looked up each time
     */
    public record Tcp(InetSocketAddress endpoint) implements Target {}

    @Override
    public CheckConfig withoutWeight() {
        return new CheckConfig(name, target, interval, timeout, rise, fall, 0, false);
    }
}
