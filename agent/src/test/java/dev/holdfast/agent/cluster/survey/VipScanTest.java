package dev.holdfast.agent.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests whether {@code holdfast init} treats a scanned VIP as free, joins its MASTER, or refuses it. */
class VipScanTest {
    private static final IpAddress VIP = IpAddress.parse("10.0.0.70");
    private static final IpAddress OTHER_VIP = IpAddress.parse("10.0.0.71");
    private static final IpAddress HOST_A = IpAddress.parse("10.0.0.60");
    private static final IpAddress HOST_B = IpAddress.parse("10.0.0.61");
    private static final int ROUTER_ID = 51;
    private static final int OTHER_ROUTER_ID = 52;
    private static final int PRIORITY = 100;

    private static final Optional<Authentication> NO_PASSWORD = Optional.of(new Authentication.None());
    private static final ObservedAdvertisement.Settings PLAIN = multicast(/* version= */ 2, NO_PASSWORD);
    private static final ObservedAdvertisement.Settings VERSION_3 = multicast(/* version= */ 3, NO_PASSWORD);
    private static final ObservedAdvertisement.Settings PASSWORD =
            multicast(/* version= */ 2, Optional.of(new Authentication.Pass("1161")));
    /** A listener cannot learn the key of signed advertisements, so their authentication is unknown. */
    private static final ObservedAdvertisement.Settings SIGNED = multicast(/* version= */ 2, Optional.empty());

    private static final ObservedAdvertisement.Settings UNICAST =
            new ObservedAdvertisement.Settings(2, Duration.ofSeconds(1), NO_PASSWORD, /* unicast= */ true);

    @Test
    void findsNoMasterIfAddressIsNotAdvertised() throws InitRefusedException {
        assertThat(findMaster(scan())).isEmpty();
        assertThat(findMaster(scan(advertisementFor(OTHER_VIP)))).isEmpty();
    }

    @Test
    void joinsMasterWhoseSettingsCanBeCopied() throws InitRefusedException {
        assertThat(findMaster(scan(advertisementWith(PLAIN)))).contains(HOST_A);
        assertThat(findMaster(scan(advertisementWith(PASSWORD)))).contains(HOST_A);
        assertThat(findMaster(scan(advertisementWith(UNICAST)))).contains(HOST_A);
        assertThat(findMaster(scanWithPingReply(advertisementWith(VERSION_3)))).contains(HOST_A);
    }

    @Test
    void joinsRouterWithHighestPriority() throws InitRefusedException {
        ObservedAdvertisement lowerPriority =
                new ObservedAdvertisement(HOST_B, ROUTER_ID, PRIORITY - 10, Set.of(VIP), PLAIN);
        assertThat(findMaster(scan(lowerPriority, advertisementFor(VIP)))).contains(HOST_A);
    }

    @Test
    void ignoresRoutersOfOtherAddresses() throws InitRefusedException {
        ObservedAdvertisement unrelated =
                new ObservedAdvertisement(HOST_B, OTHER_ROUTER_ID, PRIORITY, Set.of(OTHER_VIP), PLAIN);
        assertThat(findMaster(scan(advertisementFor(VIP), unrelated))).contains(HOST_A);
    }

    @Test
    void requiresRequestedRouterIdToMatchMaster() throws InitRefusedException {
        assertThat(findMasterWithId(scan(advertisementFor(VIP)), ROUTER_ID)).contains(HOST_A);
        assertRefused(InitRefusal.OTHER_ID, () -> findMasterWithId(scan(advertisementFor(VIP)), OTHER_ROUTER_ID));
    }

    @Test
    void allowsUnicastOnlyIfMasterUsesIt() throws InitRefusedException {
        assertThat(findUnicastMaster(scan(advertisementWith(UNICAST)))).contains(HOST_A);
        assertRefused(InitRefusal.OTHER_TRANSPORT, () -> findUnicastMaster(scan(advertisementWith(PLAIN))));
    }

    @Test
    void refusesAddressThatIsInUseButNotAdvertised() {
        assertRefused(InitRefusal.ADDRESS_TAKEN, () -> findMaster(scanWithPingReply()));
        assertRefused(
                InitRefusal.ADDRESS_TAKEN,
                () -> findMasterWithId(scanWithPingReply(advertisementFor(OTHER_VIP)), ROUTER_ID));
    }

    /** A container that is configured through variables shows the same message, and cannot pass any option. */
    @Test
    void suggestsNoOptionForAddressThatIsInUse() {
        assertThatThrownBy(() -> findMaster(scanWithPingReply()))
                .hasMessage(
                        "address-taken: another device, such as the gateway, already uses 10.0.0.70. Choose an unused"
                                + " address as the VIP. If that device is a Holdfast or keepalived host, its VRRP advertisements do"
                                + " not reach this host: allow IP protocol 112 in the firewall, or add this host to its unicast peers");
    }

    @Test
    void refusesSignedAdvertisements() {
        assertRefused(InitRefusal.ADVERTISEMENTS_SIGNED, () -> findMaster(scan(advertisementWith(SIGNED))));
    }

    @Test
    void refusesRoutersWithConflictingSettings() {
        ObservedAdvertisement otherId =
                new ObservedAdvertisement(HOST_B, OTHER_ROUTER_ID, PRIORITY, Set.of(VIP), PLAIN);
        ObservedAdvertisement otherPassword =
                new ObservedAdvertisement(HOST_B, ROUTER_ID, PRIORITY, Set.of(VIP), PASSWORD);
        assertRefused(InitRefusal.SEVERAL_ROUTERS, () -> findMaster(scan(advertisementFor(VIP), otherId)));
        assertRefused(InitRefusal.SEVERAL_ROUTERS, () -> findMaster(scan(advertisementFor(VIP), otherPassword)));
    }

    @ParameterizedTest
    @CsvSource({"HOLDFAST", "KEEPALIVED", "HOST"})
    void refusesVipThatThisHostAlreadyOwns(VipScan.LocalHolder holder) {
        assertRefused(
                InitRefusal.ADDRESS_IS_HERE,
                () -> findMaster(new VipScan(holder, Set.of(), /* respondsToPing= */ false)));
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.1, gateway", "10.0.0.61, own address"})
    void refusesAdvertisementThatListsGatewayOrOwnAddress(String address, String expectedMessage)
            throws InitRefusedException {
        InterfaceInfo nic = new InterfaceInfo(
                /* index= */ 2, "eth0", /* up= */ true, /* carrier= */ true, List.of(VipAddress.parse("10.0.0.61/24")));
        DefaultGateway.DefaultRoute route = new DefaultGateway.DefaultRoute("eth0", InetAddress.ofLiteral("10.0.0.1"));
        HostSurvey host = new HostSurvey("a", List.of(nic), Optional.of(route), List.of(), List.of());

        VipScan.requireSafeAddresses(advertisementFor(OTHER_VIP), VIP, host);
        assertThatThrownBy(() -> VipScan.requireSafeAddresses(advertisementFor(IpAddress.parse(address)), VIP, host))
                .hasMessageContaining(expectedMessage);
    }

    private static ObservedAdvertisement.Settings multicast(int version, Optional<Authentication> authentication) {
        return new ObservedAdvertisement.Settings(version, Duration.ofSeconds(1), authentication, /* unicast= */ false);
    }

    /** Returns HOST_A's advertisement for the address. */
    private static ObservedAdvertisement advertisementFor(IpAddress address) {
        return new ObservedAdvertisement(HOST_A, ROUTER_ID, PRIORITY, Set.of(address), PLAIN);
    }

    /** Returns HOST_A's advertisement for {@link #VIP}. */
    private static ObservedAdvertisement advertisementWith(ObservedAdvertisement.Settings settings) {
        return new ObservedAdvertisement(HOST_A, ROUTER_ID, PRIORITY, Set.of(VIP), settings);
    }

    private static VipScan scan(ObservedAdvertisement... advertisements) {
        return new VipScan(VipScan.LocalHolder.NOTHING, Set.of(advertisements), /* respondsToPing= */ false);
    }

    private static VipScan scanWithPingReply(ObservedAdvertisement... advertisements) {
        return new VipScan(VipScan.LocalHolder.NOTHING, Set.of(advertisements), /* respondsToPing= */ true);
    }

    private static Optional<IpAddress> findMaster(VipScan scan) throws InitRefusedException {
        return scan.findMasterToJoin(VIP, Optional.empty(), /* unicast= */ false)
                .map(ObservedAdvertisement::source);
    }

    private static Optional<IpAddress> findMasterWithId(VipScan scan, int routerId) throws InitRefusedException {
        return scan.findMasterToJoin(VIP, Optional.of(routerId), /* unicast= */ false)
                .map(ObservedAdvertisement::source);
    }

    private static Optional<IpAddress> findUnicastMaster(VipScan scan) throws InitRefusedException {
        return scan.findMasterToJoin(VIP, Optional.empty(), /* unicast= */ true).map(ObservedAdvertisement::source);
    }

    private static void assertRefused(InitRefusal expected, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        InitRefusedException.class, e -> assertThat(e.refusal()).isEqualTo(expected));
    }
}
