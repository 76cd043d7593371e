import { controllerNames } from '../../kubernetes/controllers/catalog.js'
import { readArgumentFile } from '../config/drivers/argument-files.js'
import { type ClusterOptions, type ClusterSettings, saysComponents, withComponents } from '../config/options.js'

/** Applies upstream's component flags. The flag tables are loaded only when a flag is given. */
export async function withArguments(settings: ClusterSettings, options: ClusterOptions): Promise<ClusterSettings> {
  if (!saysComponents(options)) return settings
  const { componentSettings } = await import('../config/settings.js')
  const { withNodeKubelets } = await import('../config/node-kubelets.js')
  const simulated = settings.runtime !== 'process' || settings.advertiseAddress !== undefined
  const around = { read: readArgumentFile, simulated, controllers: controllerNames, kubernetesVersion: settings.kubernetesVersion }
  return withComponents(settings, withNodeKubelets(componentSettings(options, around), options, settings))
}
