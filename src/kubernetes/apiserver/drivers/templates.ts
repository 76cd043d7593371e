import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** Reads the encoded bootstrap objects from the file that the build creates. */
export const readTemplates = (file: URL): [given: string, template: string][] => JSON.parse(gunzipSync(readFileSync(file)).toString())
