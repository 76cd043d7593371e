/** The state that all parts of the translation from a kind file to Troupe's options share. */
import type { ConfigFile } from '../../../cluster/config/config-file.js'
import type { Kubeadm } from './kubeadm.js'
import type { Mounts } from './mounts.js'
import type { Report } from './report.js'
import type { KindCluster } from './schema.js'

/** The flags and environment of `kind create cluster`. */
export interface KindCommand {
  readonly name: string | undefined
  /** The value of --image, which replaces the image of every node. */
  readonly image: string | undefined
  readonly env: Readonly<Record<string, string | undefined>>
}

export interface Translation extends Kubeadm {
  readonly file: KindCluster
  /** The options of the command line. A field that they override is not checked. */
  readonly overrides: ConfigFile
  /** Absent for `troupe up` and `troupe start`. */
  readonly command?: KindCommand | undefined
  readonly mounts: Mounts
  /** Collects the fields that ask for the control plane's metrics ports, which only the system add-on opens. */
  readonly metricsFields: string[]
  readonly report: Report
}
