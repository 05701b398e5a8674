package dev.holdfast.lab.shop;

/** The program that manages the shop's VIP. */
public enum FailoverTool {
    /** Holdfast, as {@code init} and {@code join} set it up. */
    HOLDFAST,
    /** Plain keepalived, which never recovers the Swarm. */
    KEEPALIVED,
    /** keepalived with a notify script that forces a new cluster. */
    SCRIPT
}
