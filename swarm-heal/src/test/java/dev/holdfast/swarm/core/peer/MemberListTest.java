package dev.holdfast.swarm.core.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that replicas of a {@link MemberList} converge, whatever the order of merges. */
class MemberListTest {
    private static final Member.Details HOST_A = details("10.0.0.1", /* signs= */ false);
    private static final Member.Details HOST_B = details("10.0.0.2", /* signs= */ false);
    private static final Member.Details HOST_C = details("10.0.0.3", /* signs= */ false);
    private static final MemberList TWO_HOSTS =
            MemberList.EMPTY.join("a", HOST_A).join("b", HOST_B);

    /** A VIP that an operator allows containers to claim. */
    private static final InetAddress ADDRESS = InetAddress.ofLiteral("10.0.0.53");

    private static final MemberList ALLOWED = MemberList.EMPTY.allow(ADDRESS, /* routerId= */ 53);
    private static final MemberList REVOKED = ALLOWED.disallow(ADDRESS);

    private static Member.Details details(String address, boolean signs) {
        return new Member.Details(List.of(address), /* port= */ 9652, List.of(), /* priority= */ 100, signs);
    }

    private static Member.Details signing(Member.Details host) {
        return details(host.addresses().getFirst(), /* signs= */ true);
    }

    @Test
    void adoptsAllowedAddressFromOtherReplica() {
        assertThat(MemberList.EMPTY.merge(ALLOWED).allows(ADDRESS)).isTrue();
    }

    @Test
    void keepsAddressRevokedWhenMergingStaleReplica() {
        assertThat(ALLOWED.merge(REVOKED)).isEqualTo(REVOKED.merge(ALLOWED));
        assertThat(REVOKED.merge(ALLOWED).allowedAddresses()).isEmpty();
    }

    @Test
    void keepsAddressThatWasAllowedAgainWhenMergingStaleReplicas() {
        MemberList allowedAgain = REVOKED.allow(ADDRESS, /* routerId= */ 7);

        // The generation counts the three changes: allowed, revoked, allowed.
        assertThat(allowedAgain.merge(REVOKED).merge(ALLOWED).allowedAddresses())
                .containsExactly(new AllowedAddress("10.0.0.53", /* routerId= */ 7, /* generation= */ 3));
    }

    @Test
    void keepsLatestChangeOfAddressWhenStaleHostReturnsAfterTokenChange() {
        MemberList allowedAgain = REVOKED.allow(ADDRESS, /* routerId= */ 7);

        assertThat(afterTokenChange(REVOKED).merge(afterTokenChange(ALLOWED)).allows(ADDRESS))
                .isFalse();
        assertThat(afterTokenChange(allowedAgain)
                        .merge(afterTokenChange(REVOKED))
                        .allows(ADDRESS))
                .isTrue();
    }

    @Test
    void allowsAddressesAfterTokenChangeEvenIfListWasFullOfForgedTombstones() {
        List<AllowedAddress> tombstones = IntStream.range(0, MemberList.MAX_ENTRIES)
                .mapToObj(host -> new AllowedAddress("10.0.1." + host, /* routerId= */ 1, Long.MAX_VALUE - 1))
                .toList();
        MemberList list = afterTokenChange(new MemberList(List.of(), MemberList.Signing.OFF, tombstones, List.of()));
        InetAddress forged = InetAddress.ofLiteral("10.0.1.1");

        assertThat(list.allow(ADDRESS, /* routerId= */ 7).allows(ADDRESS)).isTrue();
        assertThat(list.allow(forged, /* routerId= */ 7).disallow(forged).allowedAddresses())
                .isEmpty();
    }

    private static MemberList afterTokenChange(MemberList list) {
        return list.afterTokenRotation(/* names= */ Set.of(), /* epochMillis= */ 1_000);
    }

    @Test
    void convergesWhenTwoHostsAllowAddressWithDifferentRouterIds() {
        MemberList concurrent = MemberList.EMPTY.allow(ADDRESS, /* routerId= */ 54);

        assertThat(ALLOWED.merge(concurrent)).isEqualTo(concurrent.merge(ALLOWED));
    }

    @Test
    void ignoresForgottenHostAndEarlierSigningStageOfStaleList() {
        MemberList stale = TWO_HOSTS.join("c", HOST_C);
        MemberList current = stale.forget("c").advanceSigningTo(MemberList.Signing.REQUIRED);
        assertThat(current.merge(stale)).isEqualTo(stale.merge(current)).isEqualTo(current);
        assertThat(current.withDetails("c", HOST_C).merge(current).hasMember("c"))
                .as("a forgotten host that runs again is a member")
                .isTrue();
    }

    @Test
    void replacesEntryOfRenamedHost() {
        assertThat(TWO_HOSTS.withDetails("z", HOST_B).members())
                .extracting(Member::name)
                .containsExactly("a", "z");
    }

    @Test
    void requiresSignaturesOnlyOnceAllMembersSign() {
        MemberList list = TWO_HOSTS.advanceSigningTo(MemberList.Signing.STARTED).withDetails("a", signing(HOST_A));
        assertThat(list.finishSigning().signing()).isEqualTo(MemberList.Signing.STARTED);
        assertThat(list.withDetails("b", signing(HOST_B)).finishSigning().signing())
                .isEqualTo(MemberList.Signing.REQUIRED);
    }
}
