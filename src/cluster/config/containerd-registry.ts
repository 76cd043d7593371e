/** The schema of the option `containerdRegistry`. */
import type { ContainerdRegistry } from '../../base/containerd-registry.js'
import { list, object, required, type Schema, string, trueOrFalse, where } from '../../base/schema.js'
import { expectedAddress, parseAddress } from '../../kubernetes/images/hosts.js'

export const endpoint: Schema<string> = where(string, expectedAddress, (text) => parseAddress(text) !== undefined)
export const nodePath: Schema<string> = where(string, 'an absolute path', (path) => path.startsWith('/'))

export const containerdRegistry: Schema<ContainerdRegistry> = object({
  configPath: list(nodePath),
  mirrors: list(object({ registry: required(string), endpoints: required(list(endpoint)) })),
  tls: list(object({ host: required(string), skipVerify: trueOrFalse, caFile: nodePath, certFile: nodePath, keyFile: nodePath })),
})
