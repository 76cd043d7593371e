/** Reads the input of a check as the library does. */
import { library } from '../../../src/jobs/drivers/library-caller.js'
import { readInput as read } from '../../../src/jobs/drivers/manifest-input.js'

export const readInput = (source, options) => read(source, options, library)
