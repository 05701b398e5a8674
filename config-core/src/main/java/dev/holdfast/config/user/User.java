package dev.holdfast.config.user;

/**
 * Whom a program runs as.
 *
 * @param uid the user's id
 * @param gid the group's id
 */
public record User(int uid, int gid) {
    /** Whether the user or the group is root. */
    public boolean isRoot() {
        return uid == 0 || gid == 0;
    }
}
