package dev.holdfast.lab.conf;

/**
 * One setting that keepalived and Holdfast read differently.
 *
 * @param setting the setting's name, prefixed with its instance, or {@link #REFUSED} if only keepalived accepts the
 *     file
 */
record Difference(String setting, String keepalived, String holdfast) {
    static final String REFUSED = "refused";

    /** Returns the kind of difference, which is the same for all instances. */
    String kind() {
        return setting.equals(REFUSED)
                // Strip the location and the names, which leaves the reason for Holdfast's rejection.
                ? REFUSED
                        + holdfast.lines()
                                .findFirst()
                                .orElse("")
                                .replaceFirst("^\\S+", "")
                                .replaceFirst("(?<=^.{0,40}) \\S+: ", " ")
                                .replaceAll("=.*? (is|are) |\\d+", "")
                : setting.replaceFirst(".*: ", "");
    }

    @Override
    public String toString() {
        return setting + "\n  keepalived: " + keepalived.replace("\n", " | ") + "\n  Holdfast:   "
                + holdfast.replace("\n", " | ");
    }
}
