/** Collects what the container needs from the host: the options, the files that they name, and the settings for pulls. */
import { accessSync, constants, statSync } from 'node:fs'
import { basename } from 'node:path'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import { unreadable } from '../../kubernetes/client/drivers/user-file.js'
import { type ComponentOption, flagCatalog } from '../../kubernetes/flags/catalog.js'
import { withRegistries } from '../../kubernetes/images/drivers/settings.js'
import { registryCertificates, trustedCertificates } from '../../kubernetes/images/drivers/trust.js'
import type { Environment } from '../../kubernetes/images/types.js'
import type { ClusterOptions } from '../../library/index.js'
import { loopbackPorts, passedVariables } from './environment.js'
import { caBundleName, type Launch } from './launch.js'
import { inputPath, requestName, type StartRequest, volumePath } from './protocol.js'

/** Throws 'FileUnusable' or 'InvalidManifest'. */
export async function gatherInputs(
  given: ClusterOptions,
  restore: string | undefined,
  env: Environment,
  registries: readonly string[] = [],
): Promise<Pick<Launch, 'inputs'> & Pick<StartRequest, 'hostPorts'>> {
  const inputs = new Map<string, string | Buffer>()
  const copy = (path: string): string => {
    requireFile(path)
    const name = `files/${inputs.size}/${basename(path)}`
    inputs.set(name, path)
    return `${inputPath}/${name}`
  }
  const request: StartRequest = {
    options: await containerOptions(given, copy),
    restore: restore === undefined ? undefined : copy(restore),
    env: passedVariables(env),
    hostPorts: [...new Set([...loopbackPorts(withRegistries(env, given), registries), ...(given.hostLoopbackPorts ?? [])])],
  }
  inputs.set(requestName, Buffer.from(JSON.stringify(request)))
  inputs.set(caBundleName, Buffer.from(`${(await trustedCertificates(env)).join('\n')}\n`))
  // The agent's DOCKER_CONFIG is `inputPath`.
  for (const [name, text] of await registryCertificates(env)) inputs.set(`certs.d/${name}`, Buffer.from(text))
  return { inputs, hostPorts: request.hostPorts }
}

function requireFile(path: string): void {
  try {
    if (!statSync(path).isFile()) throw new Error('it is not a regular file')
    accessSync(path, constants.R_OK)
  } catch (error) {
    throw unreadable(path, error)
  }
}

/** `copy` returns the container's path for a file of the host. */
async function containerOptions(given: ClusterOptions, copy: (path: string) => string): Promise<StartRequest['options']> {
  const { signal, onLog: _, kubeconfig: __, container: ___, dataDir, manifests, addonOptions, ...options } = given
  const withCopies = (values: object, isFile: (name: string) => boolean) =>
    Object.fromEntries(Object.entries(values).map(([name, value]) => [name, value && isFile(name) ? copy(String(value)) : value]))
  const components = Object.entries(flagCatalog).flatMap(([component, { acts }]) => {
    const flags = options[component as ComponentOption]
    return flags ? [[component, withCopies(flags, (name) => Object(acts)[name]?.form === 'file')]] : []
  })
  const addons = Object.entries(addonOptions || {}).map(([addon, values]) => [addon, withCopies(values, (name) => name.endsWith('File'))])
  return {
    ...options,
    ...Object.fromEntries(components),
    ...(addonOptions && { addonOptions: Object.fromEntries(addons) }),
    ...(manifests && { manifests: await readManifests(manifests, signal) }),
    ...(dataDir !== undefined && { dataDir: `${volumePath}/cluster` }),
    runtime: 'oci',
  }
}
