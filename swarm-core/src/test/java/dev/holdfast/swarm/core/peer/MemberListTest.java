package dev.holdfast.swarm.core.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @ParameterizedTest
    @CsvSource({
        "'', a, '', a, false",
        "'', ab, '', ab, true",
        "'', abc, '', ab, false",
        "ab, b, '', ab, true",
        "abc, d, '', abc, true",
        "abc, d, '', abd, true",
        "abc, de, '', ade, false",
        "abc, c, '', ac, false",
        "abc, '', c, ab, true",
        "abcd, '', cd, ab, false",
        "abcde, '', cd, ab, false"
    })
    void aChangeNeedsAMajorityOfTheListsBeforeAndAfter(
            String before, String joined, String forgotten, String holders, boolean confirmed) {
        MemberList list = join(join(MemberList.EMPTY, before).confirm(), joined);
        for (String name : HOSTS.stream().filter(forgotten::contains).toList()) {
            list = list.forget(name);
        }
        assertThat(list.confirmedBy(Set.of(holders.split(""))).confirmed()).isEqualTo(confirmed);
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

    @Test
    void changesNeverMakeTwoMajorities() {
        assertThat(IntStream.range(0, 300).filter(seed -> splits(seed, MemberList::confirmedBy)))
                .isEmpty();
    }

    @Test
    void aMajorityOfTheNewListAloneWouldMakeTwo() {
        assertThat(IntStream.range(0, 300)
                        .anyMatch(seed ->
                                splits(seed, (list, holders) -> isMajority(list, holders) ? list.confirm() : list)))
                .isTrue();
    }

    private static boolean isMajority(MemberList list, Set<String> agents) {
        return 2 * agents.stream().filter(list::has).count() > list.members().size();
    }

    /** Joins and removals on both sides of changing partitions. An agent may count any report that was ever sent. */
    private static boolean splits(int seed, BiFunction<MemberList, Set<String>, MemberList> confirm) {
        Random random = new Random(seed);
        MemberList first =
                join(MemberList.EMPTY, "abcde".substring(0, 2 + seed % 4)).confirm();
        Map<String, MemberList> lists = new HashMap<>();
        HOSTS.forEach(host -> lists.put(host, first));
        Map<String, Set<String>> everHeld = new HashMap<>();
        List<String> order = new ArrayList<>(HOSTS);
        for (int step = 0; step < 200; step++) {
            if (step % 50 == 0) {
                Collections.shuffle(order, random);
            }
            List<String> side = random.nextBoolean() ? order.subList(0, 3) : order.subList(3, 7);
            String host = side.get(random.nextInt(side.size()));
            String any = HOSTS.get(random.nextInt(HOSTS.size()));
            MemberList next = switch (random.nextInt(25)) {
                case 0 -> join(lists.get(host), any);
                case 1 -> lists.get(host).forget(any);
                default -> lists.get(host).merge(lists.get(side.get(random.nextInt(side.size()))));
            };
            Set<String> holders = everHeld.computeIfAbsent(next.version(), _ -> new HashSet<>());
            holders.add(host);
            lists.put(host, random.nextBoolean() ? confirm.apply(next, holders) : next);
            Map<MemberList, Set<String>> camps =
                    HOSTS.stream().collect(Collectors.groupingBy(lists::get, Collectors.toSet()));
            if (camps.keySet().stream()
                            .filter(list -> list.confirmed() && isMajority(list, camps.get(list)))
                            .count()
                    > 1) {
                return true;
            }
        }
        return false;
    }
}
