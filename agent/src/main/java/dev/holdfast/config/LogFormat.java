package dev.holdfast.config;

/** The format of log lines, as set by the key {@code log.format}. */
public enum LogFormat {
    TEXT,
    JSON
}
