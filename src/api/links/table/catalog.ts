/** The table of links between objects. */
import type { Link } from '../link.js'
import { configurationLinks } from './configuration.js'

export const links: readonly Link[] = [...configurationLinks]
