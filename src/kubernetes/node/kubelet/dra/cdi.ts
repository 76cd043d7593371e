/** Turns device names of the Container Device Interface (cncf-tags/container-device-interface, SPEC.md) into changes to a container. */
import type { ContainerConfig, Mount, NodeLocation } from '../../runtime/runtime.js'

/** Of two specs that define a device, the one in the later directory counts. */
export const cdiDirectories = (locate: (path: string) => NodeLocation): string[] =>
  ['/etc/cdi', '/var/run/cdi'].map((path) => locate(path).location)

interface CdiEdits {
  readonly env?: readonly string[]
  readonly deviceNodes?: readonly { readonly path: string; readonly hostPath?: string; readonly permissions?: string }[]
  readonly mounts?: readonly CdiMount[]
  readonly additionalGids?: readonly number[]
}

interface CdiMount {
  readonly hostPath: string
  readonly containerPath: string
  readonly type?: string
  readonly options?: readonly string[]
}

export interface CdiSpec {
  readonly kind: string
  readonly devices: readonly { readonly name: string; readonly containerEdits?: CdiEdits }[]
  readonly containerEdits?: CdiEdits
}

export interface CdiSpecs {
  readonly specs: readonly CdiSpec[]
  /** Why other files are not valid specs. */
  readonly errors: readonly string[]
}

const supportedEdits = ['env', 'deviceNodes', 'mounts', 'additionalGids']

/** Adds the devices, named as in vendor.example/gpu=0, to a container. `locate` maps a path on the node to the machine's. */
export function withCdiDevices(
  config: ContainerConfig,
  names: readonly string[],
  specs: CdiSpecs,
  locate: (path: string) => NodeLocation,
): ContainerConfig {
  // The edits of a whole spec apply once, however many of its devices the container has.
  const edits = [...new Set(names.flatMap((name) => editsOf(name, specs)))]
  const env = edits
    .flatMap((each) => each.env ?? [])
    .map((text) => ({ name: text.slice(0, text.indexOf('=')), value: text.slice(text.indexOf('=') + 1) }))
  const devices = edits
    .flatMap((each) => each.deviceNodes ?? [])
    .map(({ path, hostPath, permissions }) => ({
      hostPath: locate(hostPath || path).location,
      containerPath: path,
      readOnly: !(permissions || 'rw').includes('w'),
    }))
  const mounts = edits.flatMap((each) => each.mounts ?? []).map((mount) => mountOf(mount, locate))
  const groups = edits.flatMap((each) => each.additionalGids ?? []).filter((group) => group !== 0)
  return {
    ...config,
    env: [...new Map([...config.env, ...env].map((variable) => [variable.name, variable])).values()],
    mounts: [...config.mounts, ...mounts],
    devices: [...(config.devices ?? []), ...devices],
    security: { ...config.security, supplementalGroups: [...config.security.supplementalGroups, ...groups] },
  }
}

function editsOf(name: string, { specs, errors }: CdiSpecs): CdiEdits[] {
  const definitions = specs.flatMap((spec) =>
    spec.devices.flatMap((device) => (`${spec.kind}=${device.name}` === name ? [[spec, device]] : [])),
  )
  const found = definitions.at(-1)
  if (!found) throw new Error([`CDI device injection failed: unresolvable CDI devices ${name}`, ...errors].join('; '))
  const edits = found.flatMap(({ containerEdits }) => containerEdits ?? [])
  const [unsupported] =
    edits.flatMap(Object.entries).find(([key, value]) => !supportedEdits.includes(key) && value && value.length !== 0) ?? []
  if (unsupported) throw new Error(`CDI device injection failed: ${name} needs containerEdits.${unsupported}, which is not supported`)
  const invalid = edits.flatMap(({ env }) => env ?? []).find((text) => !/^[^=]+=/.test(text))
  if (invalid !== undefined) throw new Error(`CDI device injection failed: ${name} has the invalid environment variable "${invalid}"`)
  return edits
}

function mountOf({ hostPath, containerPath, type, options }: CdiMount, locate: (path: string) => NodeLocation): Mount {
  if (type && type !== 'bind' && !options?.some((option) => option === 'bind' || option === 'rbind'))
    throw new Error(`CDI device injection failed: the mount of type ${type} at ${containerPath} is not supported, only bind mounts are`)
  const { location, readOnly } = locate(hostPath)
  return { hostPath: location, containerPath, readOnly: readOnly || options?.includes('ro') === true }
}
