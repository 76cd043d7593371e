/** The files that flags name: read at once when a cluster starts, so that what is wrong with them is said before anything runs. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { readTextFile } from '../../client/drivers/user-file.js'
import { replaceFile } from '../../kernel/drivers/replace-file.js'
import { makeDirectory } from './data-dir.js'

/** Throws code 'FileUnusable', details {path}. */
export const readArgumentFile = (flag: string, path: string): string => readTextFile(path, { role: flag })

/** A directory's apiserver.crt and apiserver.key; `own` is written there when there are none. Throws code 'FileUnusable'. */
export async function servingPairIn(
  directory: string,
  own: { readonly certificate: string; readonly key: string },
): Promise<{ readonly certificate: string; readonly key: string }> {
  const flag = "kube-apiserver's --cert-dir"
  const paths = { certificate: join(directory, 'apiserver.crt'), key: join(directory, 'apiserver.key') }
  if (existsSync(paths.certificate) && existsSync(paths.key))
    return { certificate: readArgumentFile(flag, paths.certificate), key: readArgumentFile(flag, paths.key) }
  try {
    // An interrupted start leaves our own key.
    const single = (['key', 'certificate'] as const).find(
      (one) => existsSync(paths[one]) && readArgumentFile(flag, paths[one]) !== own[one],
    )
    if (single) throw new Error(`it has only ${basename(paths[single])}; apiserver.crt and apiserver.key must be given as a pair`)
    await makeDirectory(directory)
    await replaceFile(paths.key, own.key, { isPrivate: true })
    await replaceFile(paths.certificate, own.certificate, { isPrivate: true })
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CodedError('FileUnusable', `Cannot write to "${directory}" (${flag}): ${why}`, {
      cause,
      details: { path: directory },
    })
  }
  return own
}
