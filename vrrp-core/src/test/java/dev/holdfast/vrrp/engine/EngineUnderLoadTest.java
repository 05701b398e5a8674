package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.loop.FloodLimiter;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Advertisement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Floods an engine with invalid packets. */
@Tag("e2e")
@Timeout(120)
class EngineUnderLoadTest {

    private TestNet net;
    private VrrpEngine one;
    private VrrpEngine two;

    @BeforeEach
    void startHosts() {
        TestNet.assumePossible();
        net = new TestNet(11, 12);
        one = net.engine(11, new RecordingListener());
        two = net.engine(12, new RecordingListener());
    }

    @AfterEach
    void stopHosts() {
        if (net != null) {
            one.close();
            two.close();
            net.close();
        }
    }

    private static long sent(VrrpEngine engine) {
        return engine.status().join().stream()
                .mapToLong(InstanceStatus::advertisementsSent)
                .sum();
    }

    @Test
    void countsGarbageAndKeepsRole() {
        InstanceSpec master = spec().v3(Duration.ofMillis(100)).build();
        Engines.apply(one, List.of(master)).join();
        await().until(() -> one.status().join().getFirst().state() == VrrpState.MASTER);
        sendGarbage(2_000, 2, Advertisement.HOP_LIMIT);
        await().untilAsserted(() -> {
            long counted = one.status().join().getFirst().rejected().values().stream()
                            .mapToLong(n -> n)
                            .sum()
                    + one.rejectedByInterface().join().get("eth0").values().stream()
                            .mapToLong(n -> n)
                            .sum();
            assertThat(counted).isEqualTo(2_000);
        });
        assertThat(one.status().join().getFirst())
                .returns(VrrpState.MASTER, InstanceStatus::state)
                .returns(0L, InstanceStatus::advertisementsReceived);
    }

    /** The attacker either has no key or is behind a router, and spoofs a host that has not sent anything yet. */
    @ParameterizedTest
    @CsvSource({"true, 255", "false, 254"})
    void forgedFloodDoesNotBlockSpoofedHost(boolean signed, int ttl) {
        SpecBuilder spec = (signed ? spec().signed() : spec()).v3(Duration.ofMillis(100));
        Engines.apply(one, List.of(spec.priority(100).build())).join();
        TwoEngines.awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec.priority(50).build())).join();

        sendGarbage(3 * FloodLimiter.MAX_PER_SECOND, 1, ttl);
        Engines.apply(two, List.of(spec.priority(200).build())).join();

        TwoEngines.awaitState(one, VrrpState.BACKUP);
        long sent = sent(two);

        assertThat(TwoEngines.status(one).advertisementsReceived()).isGreaterThanOrEqualTo(sent - 1);
    }

    /** Sends random datagrams from host 12. One in {@code every} carries the ID of the running virtual router. */
    private void sendGarbage(int datagrams, int every, int ttl) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        net.threads(12)
                .newThread(() -> {
                    try (Arena arena = Arena.ofConfined()) {
                        Libc libc = new Libc(arena);
                        int fd = libc.socket(Linux.AF_INET, Linux.SOCK_RAW | Linux.SOCK_CLOEXEC, Linux.IPPROTO_VRRP);
                        libc.setsockopt(fd, Linux.IPPROTO_IP, Linux.IP_TTL, ttl);
                        MemorySegment data = arena.allocate(256);
                        MemorySegment to = Layouts.sockaddrIn(
                                arena, IpAddress.parse("10.77.0.11").low());
                        Random random = new Random(1);
                        byte[] bytes = new byte[256];
                        for (int i = 0; i < datagrams; i++) {
                            random.nextBytes(bytes);
                            if (i % every == 0) {
                                bytes[0] = 0x31;
                                bytes[1] = 51;
                            }
                            MemorySegment.copy(bytes, 0, data, ValueLayout.JAVA_BYTE, 0, bytes.length);
                            int length = random.nextInt(bytes.length);
                            long sent = libc.sendto(fd, data, length, 0, to);
                            if (sent != length) {
                                throw new IllegalStateException("not sent: " + sent);
                            }
                        }
                        libc.close(fd);
                        done.complete(null);
                    } catch (RuntimeException e) {
                        done.completeExceptionally(e);
                    }
                })
                .start();
        done.join();
    }
}
