package dev.holdfast.vrrp.engine.neighbors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.neighbors.AnnounceSchedule.Due;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AnnounceScheduleTest {
    private static final long MILLI = 1_000_000;
    private static final long START = 7_000 * MILLI;

    private static AnnounceSchedule schedule(int refreshSeconds) {
        return schedule(5, 5, 100, 2, 1, refreshSeconds, 1);
    }

    private static AnnounceSchedule schedule(
            int repeat,
            int delaySeconds,
            int spacingMillis,
            int lowerRepeat,
            int lowerDelaySeconds,
            int refreshSeconds,
            int refreshRepeat) {
        return new AnnounceSchedule(new AnnounceSpec(
                repeat,
                Duration.ofSeconds(delaySeconds),
                Duration.ofMillis(spacingMillis),
                lowerRepeat,
                Duration.ofSeconds(lowerDelaySeconds),
                Duration.ofSeconds(refreshSeconds),
                refreshRepeat,
                Duration.ZERO,
                Duration.ZERO));
    }

    private static Due takeAt(AnnounceSchedule schedule, long milli) {
        return schedule.poll(START + milli * MILLI);
    }

    /** Runs the schedule for a limited number of steps, and returns what was due when, in ms from the start. */
    private static List<String> walk(AnnounceSchedule schedule, int limit) {
        List<String> announcements = new ArrayList<>();
        while (schedule.deadlineNanos() != Long.MAX_VALUE && announcements.size() < limit) {
            long due = schedule.deadlineNanos();
            if (announcements.isEmpty() || due > START) {
                assertThat(schedule.poll(due - 1)).isEqualTo(Due.NOTHING);
            }
            announcements.add((due - START) / MILLI + " " + schedule.poll(due));
        }
        return announcements;
    }

    @Test
    void sendsOneBurstImmediatelyAndOneAfterDelay() {
        AnnounceSchedule schedule = schedule(0);
        schedule.start(START);
        assertThat(walk(schedule, 20))
                .containsExactly(
                        "0 INITIAL",
                        "100 REPETITION",
                        "200 REPETITION",
                        "300 REPETITION",
                        "400 REPETITION",
                        "5000 REPETITION",
                        "5100 REPETITION",
                        "5200 REPETITION",
                        "5300 REPETITION",
                        "5400 REPETITION");
    }

    /** After a partition, a MASTER knows neither who else announced its VIPs, nor when the partition ended. */
    @Test
    void correctsNeighborsWithinOneSecondByDefault() {
        AnnounceSchedule schedule = new AnnounceSchedule(AnnounceSpec.DEFAULT);
        schedule.start(START);
        long last = START;
        while (last < START + 60_000 * MILLI) {
            long next = schedule.deadlineNanos();
            assertThat(next - last).isLessThanOrEqualTo(1000 * MILLI);
            assertThat(schedule.poll(next)).isNotEqualTo(Due.NOTHING);
            last = next;
        }
    }

    @Test
    void refreshesPeriodicallyAfterLastAnnouncement() {
        AnnounceSchedule schedule = schedule(1, 5, 100, 2, 1, 30, 2);
        schedule.start(START);
        assertThat(walk(schedule, 6))
                .containsExactly(
                        "0 INITIAL",
                        "5000 REPETITION",
                        "35000 REFRESH",
                        "35100 REFRESH",
                        "65100 REFRESH",
                        "65200 REFRESH");
    }

    @Test
    void earlyRefreshDoesNotReplaceSecondBurst() {
        AnnounceSchedule schedule = schedule(1, 5, 100, 2, 1, 2, 1);
        schedule.start(START);
        assertThat(walk(schedule, 5))
                .containsExactly("0 INITIAL", "2000 REFRESH", "4000 REFRESH", "5000 REPETITION", "7000 REFRESH");
    }

    @Test
    void sendsNoSecondBurstWithoutDelay() {
        AnnounceSchedule schedule = schedule(1, 0, 100, 2, 1, 0, 1);
        schedule.start(START);
        assertThat(walk(schedule, 20)).containsExactly("0 INITIAL");
    }

    @Test
    void sendsWholeBurstAtOnceWithoutSpacing() {
        AnnounceSchedule schedule = schedule(3, 0, 0, 2, 1, 0, 1);
        schedule.start(START);
        assertThat(takeAt(schedule, 0)).isEqualTo(Due.INITIAL);
        assertThat(takeAt(schedule, 0)).isEqualTo(Due.REPETITION);
        assertThat(takeAt(schedule, 0)).isEqualTo(Due.REPETITION);
        assertThat(takeAt(schedule, 1)).isEqualTo(Due.NOTHING);
    }

    @Test
    void schedulesNothingBeforeStartOrAfterCancel() {
        AnnounceSchedule schedule = schedule(30);
        assertThat(takeAt(schedule, 0)).isEqualTo(Due.NOTHING);
        schedule.start(START);
        assertThat(takeAt(schedule, 0)).isEqualTo(Due.INITIAL);
        schedule.cancel();
        assertThat(takeAt(schedule, 1_000_000)).isEqualTo(Due.NOTHING);
        assertThat(schedule.deadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void restartsOnSecondStart() {
        AnnounceSchedule schedule = schedule(0);
        schedule.start(START - 250 * MILLI);
        schedule.poll(START - 250 * MILLI);
        schedule.start(START);
        assertThat(walk(schedule, 20)).hasSize(10).startsWith("0 INITIAL", "100 REPETITION");
    }

    @Test
    void coalescesMissedAnnouncementsAndKeepsSecondBurst() {
        AnnounceSchedule schedule = schedule(30);
        schedule.start(START);
        assertThat(takeAt(schedule, 1_000)).isEqualTo(Due.INITIAL);
        assertThat(schedule.deadlineNanos()).isEqualTo(START + 5_000 * MILLI);
    }

    @Test
    void usesSeparateRepeatAndDelayForRival() {
        AnnounceSchedule schedule = schedule(1, 0, 100, 2, 1, 0, 1);
        schedule.start(START - 10_000 * MILLI);
        schedule.poll(START - 10_000 * MILLI);
        schedule.reannounce(START);
        assertThat(walk(schedule, 20))
                .containsExactly("0 INITIAL", "100 REPETITION", "1000 REPETITION", "1100 REPETITION");
    }

    @Test
    void treatsFirstRepeatRequestAsStart() {
        AnnounceSchedule schedule = schedule(3, 0, 100, 0, 0, 0, 1);
        schedule.reannounce(START);
        assertThat(walk(schedule, 20)).hasSize(3);
        schedule.reannounce(START + 5_000 * MILLI);
        assertThat(schedule.deadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void limitsAnswersToFastRivalBySpacing() {
        AnnounceSchedule schedule = schedule(0);
        schedule.start(START);
        int announcements = 0;
        for (int milli = 0; milli < 1_000; milli += 10) {
            announcements += takeAt(schedule, milli) == Due.NOTHING ? 0 : 1;
            schedule.reannounce(START + milli * MILLI);
        }
        assertThat(announcements).isEqualTo(10);
    }

    @Test
    void rivalDoesNotShortenFailoverBurst() {
        AnnounceSchedule schedule = schedule(5, 5, 100, 1, 0, 0, 1);
        schedule.start(START);
        takeAt(schedule, 0);
        schedule.reannounce(START + 10 * MILLI);
        assertThat(walk(schedule, 20)).hasSize(4 + 5).startsWith("100 INITIAL").contains("5400 REPETITION");
    }
}
