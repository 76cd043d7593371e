/** The upstream components whose flags Troupe accepts. */
import { type KubeApiServerArguments, kubeApiServer } from './kube-apiserver.js'
import { type KubeControllerManagerArguments, kubeControllerManager } from './kube-controller-manager.js'
import { type KubeProxyArguments, kubeProxy } from './kube-proxy.js'
import { type KubeSchedulerArguments, kubeScheduler } from './kube-scheduler.js'
import { type KubeletArguments, kubelet } from './kubelet.js'

/** The part of ClusterOptions that configures components. Flags have upstream's names without the leading dashes. */
export interface ComponentArguments {
  readonly kubeApiServer?: KubeApiServerArguments
  readonly kubeControllerManager?: KubeControllerManagerArguments
  readonly kubeScheduler?: KubeSchedulerArguments
  readonly kubelet?: KubeletArguments
  readonly kubeProxy?: KubeProxyArguments
  /** Components to leave out: 'scheduler', 'kubelet', 'proxy', 'dns', 'controllers', or a controller's name. */
  readonly disable?: readonly string[]
}

/** The flag tables, by the name of the cluster option. */
export const flagCatalog = { kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy } as const

export type ComponentOption = keyof typeof flagCatalog
