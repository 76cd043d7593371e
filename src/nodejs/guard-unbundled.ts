/** The first import of an entry point that works in no bundle. Those with guard-load.ts check only the calls that need files. */
import './guard-load.js'
import { requireUnbundled } from './environment.js'

requireUnbundled()
