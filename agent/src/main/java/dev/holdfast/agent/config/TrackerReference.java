package dev.holdfast.agent.config;

/**
 * An instance's reference to a tracker. Weight and reverse default to the tracker's own settings.
 *
 * @param name the tracker's name
 * @param weight -254..254; 0: down means FAULT, positive: added while up, negative: subtracted while down; for a file
 *     see {@link FileConfig}
 * @param reverse whether up and down are swapped
 */
public record TrackerReference(String name, int weight, boolean reverse) {}
