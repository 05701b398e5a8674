/**
 * Derives, renders and writes a host's first configuration for {@code holdfast init} and {@code holdfast join}.
 *
 * <p>{@code InitDefaults} and {@code JoinPlan} choose the values, {@code InitConfigFile} renders them, and
 * {@code ConfigDraft} validates and writes the result. Start reading at their callers, {@code InitCommand} and
 * {@code JoinCommand} in the parent package.
 */
@NullMarked
package dev.holdfast.agent.cli.init;

import org.jspecify.annotations.NullMarked;
