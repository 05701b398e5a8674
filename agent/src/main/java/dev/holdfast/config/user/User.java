package dev.holdfast.config.user;

/**
 * The Unix identity under which a hook or check script runs, as resolved by {@link NameService}.
 *
 * @param uid the user ID
 * @param gid the group ID
 */
public record User(int uid, int gid) {
    /** Returns whether the user or the group is root. */
    public boolean isRoot() {
        return uid == 0 || gid == 0;
    }
}
