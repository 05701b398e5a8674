package dev.holdfast.lab.chaos;

import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.shop.FailoverTool;
import java.util.List;

/** Provides the hosts of the chaos soak. A new testbed has a Swarm of {@link ChaosCluster#HOSTS} without services. */
interface Testbed {

    /** The engines, in the order of {@link ChaosCluster#HOSTS}. */
    List<? extends Engine> engines();

    Host gateway();

    FailoverTool tool();

    /** Whether the hosts have their own kernel, and thus IPVS and a page cache that a power cut loses. */
    boolean hasOwnKernels();

    /** Sets the failover tool up on every host as a user would, and returns the hosts in the order of the engines. */
    List<ChaosHost> startTool();
}
