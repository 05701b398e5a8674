package dev.holdfast.agent.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whom a host joins that is to get an address which somebody may have. */
class VipHolderToJoinTest {
    private static final Pattern BLANK = Pattern.compile(" ");
    private static final IpAddress VIP = IpAddress.parse("10.0.0.70");

    /** {@code HOST/ID/PRIORITY/LAST-OF-VIRTUAL-ADDRESS}, then perhaps {@code /v3}, {@code /pass}, {@code /signed} or {@code /unicast}. */
    private static ObservedAdvert advert(String text) {
        String[] parts = text.split("/", -1);
        String more = parts.length > 4 ? parts[4] : "";
        Optional<Authentication> authentication = more.equals("signed")
                ? Optional.empty()
                : Optional.of(more.equals("pass") ? new Authentication.Pass("1161") : new Authentication.None());
        return new ObservedAdvert(
                IpAddress.parse("10.0.0." + parts[0]),
                Integer.parseInt(parts[1]),
                Integer.parseInt(parts[2]),
                Set.of(IpAddress.parse("10.0.0." + parts[3])),
                new ObservedAdvert.Settings(
                        more.equals("v3") ? 3 : 2, Duration.ofSeconds(1), authentication, more.equals("unicast")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', emptyValue = "", textBlock = """
            # here     | answers | heard                          | id | unicast | joins, or why not
            NOTHING    | false   | ''                             |    | false   | nobody
            NOTHING    | false   | 60/51/100/71                   |    | false   | nobody
            NOTHING    | false   | 60/51/100/70                   |    | false   | 10.0.0.60
            NOTHING    | false   | 60/51/100/70                   | 51 | false   | 10.0.0.60
            NOTHING    | false   | 60/51/100/70/pass              |    | false   | 10.0.0.60
            NOTHING    | true    | 60/51/100/70/v3                |    | false   | 10.0.0.60
            NOTHING    | false   | 60/51/100/70/unicast           |    | false   | 10.0.0.60
            NOTHING    | false   | 60/51/100/70/unicast           |    | true    | 10.0.0.60
            NOTHING    | false   | 61/51/90/70 60/51/100/70       |    | false   | 10.0.0.60
            NOTHING    | false   | 60/51/100/70 61/52/100/71      |    | false   | 10.0.0.60
            NOTHING    | true    | ''                             |    | false   | address-taken
            NOTHING    | true    | 60/51/100/71                   | 51 | false   | address-taken
            NOTHING    | false   | 60/51/100/70                   | 52 | false   | other-id
            NOTHING    | false   | 60/51/100/70                   |    | true    | other-transport
            NOTHING    | false   | 60/51/100/70/signed            |    | false   | adverts-signed
            NOTHING    | false   | 60/51/100/70 61/52/100/70      |    | false   | several-routers
            NOTHING    | false   | 60/51/100/70 61/51/100/70/pass |    | false   | several-routers
            HOLDFAST   | false   | ''                             |    | false   | address-is-here
            KEEPALIVED | false   | ''                             |    | false   | address-is-here
            HOST       | false   | ''                             |    | false   | address-is-here
            """)
    void aHostJoinsWhatItHears(
            VipHolderToJoin.Here here, boolean answers, String heard, Integer id, boolean unicast, String expected) {
        VipHolderToJoin found = new VipHolderToJoin(
                here,
                BLANK.splitAsStream(heard)
                        .filter(text -> !text.isEmpty())
                        .map(VipHolderToJoinTest::advert)
                        .collect(Collectors.toSet()),
                answers);
        String[] joined = new String[1];
        InitRefusedException refused = catchThrowableOfType(
                InitRefusedException.class,
                () -> joined[0] = found.toJoin(VIP, Optional.ofNullable(id), unicast)
                        .map(router -> router.source().toString())
                        .orElse("nobody"));
        assertThat(refused == null ? joined[0] : refused.refusal().label()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1, gateway", "61, own address"})
    void anAdvertCanNotMakeTheGatewayOrTheOwnAddressVirtual(int last, String what) throws InitRefusedException {
        InterfaceInfo card = new InterfaceInfo(2, "eth0", true, true, List.of(VipAddress.parse("10.0.0.61/24")));
        DefaultGateway.DefaultRoute route = new DefaultGateway.DefaultRoute("eth0", InetAddress.ofLiteral("10.0.0.1"));
        HostSurvey host = new HostSurvey("a", List.of(card), Optional.of(route), List.of(), List.of());

        VipHolderToJoin.checkAddresses(advert("60/51/100/71"), VIP, host);
        assertThatThrownBy(() -> VipHolderToJoin.checkAddresses(advert("60/51/100/" + last), VIP, host))
                .hasMessageContaining(what);
    }
}
