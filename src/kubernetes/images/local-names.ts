/** Registry host names that mean this machine. Users of kind, k3d and minikube have them in their manifests. */
import { engineHostNames, hostName } from '../../base/cluster-names.js'

/** RFC 6761 reserves all of `.localhost` for loopback, but many resolvers know only the bare name. `docker port` prints 0.0.0.0. */
export const isLoopback = ({ hostname }: URL): boolean => /^(?:(?:.+[.])?localhost|127(?:[.]\d+){3}|0[.]0[.]0[.]0|\[::1\])$/.test(hostname)

export const isHostAlias = ({ hostname }: URL): boolean => [hostName, ...engineHostNames].includes(hostname)

export const isLocalName = (url: URL): boolean => isLoopback(url) || isHostAlias(url)
