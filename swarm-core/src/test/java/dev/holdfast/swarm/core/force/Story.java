package dev.holdfast.swarm.core.force;

import java.util.function.Consumer;

/** A row of a table: what happens to a healthy Swarm of so many managers. */
record Story(String name, int managers, Consumer<Site> events) {
    @Override
    public String toString() {
        return name;
    }
}
