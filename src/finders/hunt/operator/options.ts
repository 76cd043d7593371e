/** Checks the options that say how the operator runs. */
import { invalidOption, type Settings } from '../options.js'

export const runsInPods = ({ chart, deployment }: Settings): boolean => chart !== undefined || deployment !== undefined

/** A command's service account, that account's namespace, and the command's own. */
export function accountOf({ serviceAccount, namespace }: Settings): { account: string | undefined; home: string; namespace: string } {
  const [account, home = namespace ?? 'default'] = serviceAccount?.split('/').reverse() ?? []
  return { account, home, namespace: namespace ?? home }
}

const isGiven = (value: unknown): boolean => (Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false)

/** Throws 'InvalidOption' for an option that would have no effect. */
export function checkOperatorOptions(settings: Settings): void {
  const { command, chart, manifests, namespace, inCluster, images, cluster } = settings
  const refuse = (names: readonly (keyof Settings)[], problem: string): void => {
    const name = names.find((one) => isGiven(settings[one]))
    if (name) throw invalidOption(`${name} ${problem}`)
  }
  if (chart === undefined) refuse(['values', 'set'], 'needs a chart')
  if (namespace !== undefined && !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace))
    throw invalidOption('namespace must be at most 63 lower-case letters, digits and dashes')
  if (!runsInPods(settings)) {
    if (command.length === 0) throw invalidOption('name the operator with a command, a chart, or manifests and a deployment')
    if (!inCluster) refuse(['namespace'], 'needs a chart, a deployment or inCluster')
    if (inCluster && process.platform !== 'linux') throw invalidOption('inCluster needs the mount namespaces of Linux')
    if (isGiven(images) && !String(cluster?.runtime).includes('oci'))
      throw invalidOption('images needs a chart, a deployment or the oci runtime')
    return
  }
  refuse(['command'], 'cannot be used with a chart or a deployment')
  refuse(['serviceAccount', 'inCluster'], 'applies only to a command. An operator in pods has the service account of its Deployment')
  if (cluster?.nodes === 0 || cluster?.skipNodes) throw invalidOption('an operator in pods needs nodes of at least 1, and no skipNodes')
  if (isGiven(cluster?.standIns))
    throw invalidOption(
      'standIns cannot be used with an operator in pods. Run it as a command, or run its application with the runtime oci',
    )
  if (chart === '') throw invalidOption('chart must not be empty')
  if (chart === undefined && !isGiven(manifests)) throw invalidOption('deployment needs the chart or manifests that contain it')
  if (!['sim', 'oci'].includes(String(cluster?.runtime ?? 'sim')))
    throw invalidOption('with an operator in pods, runtime must be sim or oci')
}
