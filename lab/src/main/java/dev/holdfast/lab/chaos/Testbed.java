package dev.holdfast.lab.chaos;

import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.shop.FailoverTool;
import java.util.List;

/** Provides the hosts for the chaos test. A new testbed has an empty Swarm of the {@link ChaosCluster#HOSTS}. */
interface Testbed {

    /** The engines, in the order of {@link ChaosCluster#HOSTS}. */
    List<? extends Engine> engines();

    Host gateway();

    FailoverTool tool();

    /** Whether each host has its own kernel, and thus IPVS and a page cache that is lost in a power failure. */
    boolean hasOwnKernels();

    /** Sets the failover tool up on every host as a user would, and returns the hosts in the order of the engines. */
    List<ChaosHost> startTool();
}
