package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.holdfast.swarm.core.finding.Code;
import java.util.List;

/**
 * Something that is wrong now.
 *
 * @param kind the kind of problem
 * @param subject the address, instance, host, file or program that it is about
 * @param text what is wrong, as a sentence
 * @param remedy the command that fixes it; empty if it goes away by itself
 */
public record Problem(Code kind, String subject, String text, String remedy) {

    /** {@return the problems that {@link ClusterProblems} wrote, with the host's name in the text} */
    public static List<Problem> read(JsonNode problems) {
        return problems.valueStream()
                .map(problem -> {
                    String host = problem.path("host").asText();
                    String text = problem.path("text").asText();
                    return new Problem(
                            Code.of(problem.path("code").asText()),
                            problem.path("subject").asText(),
                            problem.path("remote").asBoolean()
                                    ? host + " says: " + text
                                    : host.isEmpty()
                                                    || text.contains(host)
                                                    || problem.path("subject")
                                                            .asText()
                                                            .equals("swarm")
                                            ? text
                                            : host + ": " + text,
                            problem.path("remedy").asText());
                })
                .toList();
    }

    /** {@return the problem for a terminal: what is wrong, and below it the command that fixes it} */
    public String lines() {
        return kind.severity().label() + ": " + text + " [" + kind.label() + "]\n" + remedy.indent(4);
    }

    /** Appends them as JSON. */
    public static void write(List<Problem> problems, ArrayNode to) {
        problems.forEach(problem -> to.addObject()
                .put("code", problem.kind().label())
                .put("severity", problem.kind().severity().label())
                .put("subject", problem.subject())
                .put("text", problem.text())
                .put("remedy", problem.remedy()));
    }
}
