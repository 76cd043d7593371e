/** The links along the path of a request: from a route or a client, through a Service and the NetworkPolicies, to a pod. */
import type { Link } from '../link.js'
import { clientLinks } from './clients.js'
import { gatewayLinks } from './gateways.js'
import { policyLinks } from './policy-selectors.js'
import { routeLinks } from './routes.js'
import { serviceLinks } from './services.js'

export const requestLinks: readonly Link[] = [...gatewayLinks, ...routeLinks, ...serviceLinks, ...policyLinks, ...clientLinks]
