import { isOwnContainer } from '../../../../base/machine/engine-host.js'

/** What to do when koffi does not load. Under `troupe up --in`, it comes from the host when the cluster starts. */
export const koffiAdvice = (): string =>
  `try "npm install --include=optional"${isOwnContainer() ? ", then restart the cluster while npm's registry is reachable" : ''}`
