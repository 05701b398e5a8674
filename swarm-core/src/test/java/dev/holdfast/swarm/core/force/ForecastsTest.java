package dev.holdfast.swarm.core.force;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.ForceFindings;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.Loss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.whatif.Forecasts;
import dev.holdfast.swarm.core.world.Question;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What would block a heal is told on a good day, and a forecast comes true. */
class ForecastsTest {
    static Stream<Story> stories() {
        return Stream.of(
                new Story("a read-only folder", 2, s -> {
                    s.a.readOnly();
                    blocked(s, "state-not-saved");
                }),
                new Story("a silent witness", 2, s -> {
                    s.a.witness(Witness.Outcome.SILENT);
                    blocked(s, "witness-silent");
                }),
                new Story("no gateway", 2, s -> {
                    s.a.witness(Witness.Outcome.ABSENT);
                    blocked(s, "no-witness");
                }),
                new Story("autolock", 2, s -> {
                    s.a.cluster = new ClusterFacts("cluster", true, 0, null, 0);
                    blocked(s, "autolock");
                }),
                new Story("a wrong address", 2, s -> {
                    s.a.configure(Site.VIP, HealConfig.defaults());
                    blocked(s, "advertise-address-is-vip");
                }),
                new Story("live-restore", 2, s -> {
                    s.a.liveRestore = true;
                    blocked(s, "live-restore");
                }),
                new Story("a full disk", 2, s -> {
                    s.a.freeBytes = 0;
                    blocked(s, "disk-full");
                }),
                new Story(
                        "a service stops",
                        2,
                        s -> healsAfter(s.runs("web", false, 1).runs("api", false, 2), 30)),
                new Story("all services run", 2, s -> healsAfter(s.runs("web", false, 1, 2), 600)),
                new Story(
                        "data at risk",
                        2,
                        s -> assertThat(ofA(s.runs("db", true, 1, 2)).reason()).isEqualTo(Reason.DATA_AT_RISK)),
                new Story("observe", 2, s -> {
                    s.a.policy(HealMode.OBSERVE);
                    assertThat(ofA(s).kind()).isEqualTo(PeerReply.Forecast.Verdict.WOULD_FORCE);
                }),
                new Story(
                        "the witness is lost too",
                        2,
                        s -> assertThat(forecast(
                                                s.a,
                                                new Loss(
                                                        Set.of("m2"),
                                                        Set.of("a2"),
                                                        Set.of("gateway"),
                                                        Set.of(),
                                                        Set.of("a1")),
                                                null)
                                        .reason())
                                .isEqualTo(Reason.WITNESS_SILENT)),
                new Story(
                        "the network is lost",
                        2,
                        s -> assertThat(forecast(
                                                s.a,
                                                new Loss(
                                                        Set.of(), Set.of(), Set.of(), Set.of("m1", "m2"), Set.of("a1")),
                                                null)
                                        .reason())
                                .isEqualTo(Reason.WITNESS_SILENT)));
    }

    @ParameterizedTest
    @MethodSource("stories")
    void goesAsTold(Story story) {
        story.events().accept(Site.of(story.managers()));
    }

    @Test
    void aWorkerAsMasterAsksTheManager() {
        Site s = new Site(2, 1).pass(2);
        assertThat(forecast(s.node(3), second("a3"), null).asks()).isEqualTo("a1");
        assertThat(forecast(s.a, second("a3"), "a3").kind()).isEqualTo(PeerReply.Forecast.Verdict.FORCE);
    }

    private static Loss second(String master) {
        return new Loss(Set.of("m2"), Set.of("a2"), Set.of(), Set.of(), Set.of(master));
    }

    private static PeerReply.Forecast forecast(Site.Node host, Loss loss, String askedBy) {
        return Forecasts.of(host.world(), new PeerRequest.WhatIf(loss, askedBy == null, askedBy), Gate.ALL);
    }

    private static PeerReply.Forecast ofA(Site s) {
        return forecast(s.a, second("a1"), null);
    }

    private static void blocked(Site s, String reason) {
        assertThat(ForceFindings.of(s.pass(2).a.world()))
                .extracting(Finding::text)
                .singleElement()
                .asString()
                .contains(LabelledEnum.parse(Reason.class, reason).text());
        assertThat(ofA(s).reason().label()).isEqualTo(reason);
        s.lose(2).expect(60, "refuse " + reason);
    }

    private static void healsAfter(Site s, int seconds) {
        assertThat(ofA(s))
                .returns(PeerReply.Forecast.Verdict.FORCE, PeerReply.Forecast::kind)
                .returns((long) seconds, PeerReply.Forecast::afterSeconds);
        s.lose(2).pass(seconds - 1).heals(1, 2);
    }

    @Test
    void aHostThatCannotListTheServicesPromisesNoHeal() {
        Site s = new Site(2, 0);
        s.a.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(ofA(s.pass(2)).reason()).isEqualTo(Reason.DATA_UNKNOWN);
    }
}
