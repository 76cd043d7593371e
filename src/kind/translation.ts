/** What each part of the translation works with. */
import type { ConfigFile } from '../config/config-file.js'
import type { Kubeadm } from './kubeadm.js'
import type { Mounts } from './mounts.js'
import type { Report } from './report.js'
import type { KindCluster } from './schema.js'

/** What `kind create cluster` adds to the file. */
export interface KindCommand {
  readonly name: string | undefined
  /** It replaces the image of every node. */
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
