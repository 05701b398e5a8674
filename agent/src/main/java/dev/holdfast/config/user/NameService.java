package dev.holdfast.config.user;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.holdfast.vrrp.engine.ffi.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Looks up the users and groups that scripts run as. It calls libc, so it finds them wherever the system does: in
 * /etc/passwd, LDAP or any other source in nsswitch.conf.
 */
public final class NameService {
    /** On 64-bit Linux, {@code struct passwd} and {@code struct group} both begin with two pointers and the id. */
    private static final long ID_OFFSET = 16;

    private static final long PRIMARY_GROUP_OFFSET = 20;

    /** The length of the leading part of either struct that this class reads. */
    private static final long HEAD_BYTES = 24;

    private NameService() {}

    /**
     * Looks up {@code USER} or {@code USER:GROUP}. Blocks while a directory service does not answer.
     *
     * @return empty if the user or the group does not exist
     */
    public static synchronized Optional<User> find(String name) {
        // Both calls return a static buffer, so this method locks and copies.
        String[] parts = name.split(":", 2);
        Optional<User> user = findEntry(Libc::getpwnam, parts[0])
                .map(found -> new User(found.get(JAVA_INT, ID_OFFSET), found.get(JAVA_INT, PRIMARY_GROUP_OFFSET)));
        if (user.isEmpty() || parts.length == 1) {
            return user;
        }
        return findEntry(Libc::getgrnam, parts[1])
                .map(group -> new User(user.get().uid(), group.get(JAVA_INT, ID_OFFSET)));
    }

    private static Optional<MemorySegment> findEntry(UnaryOperator<MemorySegment> lookUp, String name) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment entry = lookUp.apply(arena.allocateFrom(name));
            return entry.equals(MemorySegment.NULL) ? Optional.empty() : Optional.of(entry.reinterpret(HEAD_BYTES));
        }
    }
}
