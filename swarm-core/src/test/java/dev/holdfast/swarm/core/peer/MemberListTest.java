package dev.holdfast.swarm.core.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberListTest {
    private static final List<String> HOSTS = List.of("a", "b", "c", "d", "e", "f", "g");

    private static Member.Details at(String name, boolean signs) {
        return new Member.Details(List.of("10.0.0." + (int) name.charAt(0)), 9652, List.of(), 100, signs);
    }

    private static MemberList join(MemberList list, String names) {
        for (String name : HOSTS.stream().filter(names::contains).toList()) {
            list = list.join(name, at(name, false));
        }
        return list;
    }

    @Test
    void aHostThatWasAwayLearnsTheLatestWordOnAnAddress() {
        InetAddress address = InetAddress.ofLiteral("10.0.0.53");
        MemberList allowed = MemberList.EMPTY.allow(address, 53);
        MemberList removed = allowed.disallow(address);

        assertThat(MemberList.EMPTY.merge(allowed).allows(address)).isTrue();
        assertThat(allowed.merge(removed)).isEqualTo(removed.merge(allowed));
        assertThat(removed.merge(allowed).allowed()).isEmpty();
        assertThat(removed.allow(address, 7).merge(removed).merge(allowed).allowed())
                .containsExactly(new AllowedAddress("10.0.0.53", 7, 3));
        MemberList elsewhere = MemberList.EMPTY.allow(address, 54);
        assertThat(allowed.merge(elsewhere)).isEqualTo(elsewhere.merge(allowed));
    }

    @Test
    void anOldListBringsBackNeitherAHostNorUnsignedAdverts() {
        MemberList old = join(MemberList.EMPTY, "abc");
        MemberList now = old.forget("c").atLeast(MemberList.Signing.REQUIRED);
        assertThat(now.merge(old)).isEqualTo(old.merge(now)).isEqualTo(now);
        assertThat(now.describe("c", at("c", false)).merge(now).has("c")).isTrue();
    }

    @Test
    void aHostWithANewNameReplacesItsOldEntry() {
        assertThat(join(MemberList.EMPTY, "ab").describe("z", at("b", false)).members())
                .extracting(Member::name)
                .containsExactly("a", "z");
    }

    @Test
    void signaturesAreRequiredOnlyWhenAllMembersSendThem() {
        MemberList list =
                join(MemberList.EMPTY, "ab").atLeast(MemberList.Signing.STARTED).describe("a", at("a", true));
        assertThat(list.finishSigning().signing()).isEqualTo(MemberList.Signing.STARTED);
        assertThat(list.describe("b", at("b", true)).finishSigning().signing()).isEqualTo(MemberList.Signing.REQUIRED);
    }
}
