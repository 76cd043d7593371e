/** The table of links between objects. */
import type { Link } from '../link.js'
import { requestLinks } from '../requests/catalog.js'
import { accessLinks } from './access.js'
import { configurationLinks } from './configuration.js'
import { extensionLinks } from './extensions.js'
import { placementLinks } from './placement.js'
import { podLinks } from './pods.js'
import { storageLinks } from './storage.js'
import { workloadLinks } from './workloads.js'

export const links: readonly Link[] = [
  ...workloadLinks,
  ...configurationLinks,
  ...podLinks,
  ...placementLinks,
  ...storageLinks,
  ...accessLinks,
  ...extensionLinks,
  ...requestLinks,
]
