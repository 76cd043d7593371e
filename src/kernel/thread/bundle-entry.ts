/** The worker script for an actor whose entry is a bundle. Its arguments are those of runBundle(). */
import { runBundle } from './bundle.js'

runBundle(process.argv[2] ?? '', process.argv[3])
