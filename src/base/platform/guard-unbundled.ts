/**
 * The first import of an entry point that cannot work in a bundle. It throws at load time if it is bundled. An entry point that imports
 * only guard-load.ts can be bundled, and throws only from the calls that need the package's files.
 */
import './guard-load.js'
import { requireUnbundled } from './environment.js'

requireUnbundled()
