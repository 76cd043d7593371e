/** What each part of the translation works with. */
import type { ConfigFile } from '../config/config-file.js'
import type { Kubeadm } from './kubeadm.js'
import type { Mounts } from './mounts.js'
import type { Report } from './report.js'
import type { KindCluster } from './schema.js'

export interface Translation extends Kubeadm {
  readonly file: KindCluster
  /** The options of the command line. A field that they override is not checked. */
  readonly overrides: ConfigFile
  readonly mounts: Mounts
  readonly report: Report
}
