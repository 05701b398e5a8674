package dev.holdfast.swarm.core.finding;

import java.util.List;
import java.util.stream.Stream;

/**
 * Something that is wrong now. Status, page, doctor, test, log and metrics all show these.
 *
 * @param subject the name of the address, instance, host, service or file that it is about, or {@link #SWARM}; empty for this host
 * @param text what is wrong, as a sentence; for people only
 * @param remedy what to do, line by line; empty if it ends by itself
 * @param host who found it; empty if only a comparison of the hosts shows it
 * @param remote whether the text is another host's
 * @param effects the findings that it explains; see {@link Causes}
 */
public record Finding(
        Code code,
        String subject,
        String text,
        List<String> remedy,
        String host,
        boolean remote,
        List<Finding> effects) {
    /** The subject of what concerns the whole Swarm. */
    public static final String SWARM = "swarm";

    public Finding(Code code, String subject, String text, List<String> remedy) {
        this(code, subject, text, remedy, "", false, List.of());
    }

    public Finding(Code code, String subject, String text, String remedy) {
        this(code, subject, text, remedy.lines().toList());
    }

    /** {@return its name for as long as it lasts, the same on all hosts} The text may change meanwhile. */
    public String key() {
        return code.label() + "/" + subject + (code.scope() == Code.Scope.HOST && !host.isEmpty() ? "@" + host : "");
    }

    /** Returns the severity of its code. No effect is worse than its cause. */
    public Code.Severity severity() {
        return code.severity();
    }

    /** {@return this finding and those folded under it, each alone} */
    public Stream<Finding> withItsEffects() {
        return Stream.concat(Stream.of(explaining(List.of())), effects.stream().flatMap(Finding::withItsEffects));
    }

    public Finding foundHere(String name) {
        return new Finding(code, subject.isEmpty() ? name : subject, text, remedy, name, false, effects);
    }

    /** {@return it as another host's} People paste a remedy into a shell, so none may come from there. */
    public Finding toldBy(String name) {
        return new Finding(code, subject, text, List.of(Advice.remedy(code, name)), name, true, List.of());
    }

    public Finding about(String otherSubject, String otherText) {
        return new Finding(code, otherSubject, otherText, remedy, host, remote, effects);
    }

    Finding withRemedy(List<String> other) {
        return new Finding(code, subject, text, other, host, remote, effects);
    }

    Finding explaining(List<Finding> others) {
        return new Finding(code, subject, text, remedy, host, remote, List.copyOf(others));
    }
}
