export const METADATA_FILE = '.metadata.yml'
export const LEGACY_METADATA_FILE = '.meta.yml'

interface Ref {
  readonly group: string
  readonly dataId: string
}

/** Matches entry names that could escape the extraction directory: `../a`, `a/..`, `c:/a`. */
const PATH_TRAVERSAL = /^(?:\.\.\/|[a-z]:)|\/\.\.$/i

/**
 * Returns a config's file name in an exported ZIP archive, `GROUP/DATAID`. A name that could escape
 * the extraction directory is percent-encoded, including its slash. Nacos then sees no group
 * directory and skips that entry on import, but imports the others.
 */
export function encodeEntryName({ group, dataId }: Ref): string {
  const name = `${group}/${dataId}`
  return PATH_TRAVERSAL.test(name) ? encodeURIComponent(name) : name
}

/** Returns `GROUP/DATAID` for an entry name written by `encodeEntryName` or by Nacos. */
export function decodeEntryName(entry: string): string {
  return entry.includes('/') ? entry : entry.replaceAll('%2F', '/').replaceAll('%3A', ':')
}

/** Returns the key under which Nacos 1 metadata stores a config's application name. */
export function legacyAppKeyOf({ group, dataId }: Ref): string {
  const dot = dataId.lastIndexOf('.')
  const name = dot === -1 ? dataId : `${dataId.slice(0, dot)}~${dataId.slice(dot + 1)}`
  return `${group}.${name}.app`
}

/** The directory in which macOS stores file metadata in a ZIP archive. */
export const MACOS_DIR = '__MACOSX/'

/** Returns whether an entry is a file that Finder, Explorer or an archiver adds automatically. */
export function isDesktopFile(entry: string): boolean {
  const name = entry.slice(entry.lastIndexOf('/') + 1)
  const isHidden = /^(?:\._.*|\.DS_Store|(?:eh)?thumbs\.db|desktop\.ini)$/i.test(name)
  return isHidden || entry.startsWith(MACOS_DIR)
}

/**
 * Maximum number of nested directories searched for the root of a ZIP export. Without a limit, one
 * entry name could nest 30,000 levels.
 */
const DEPTH_MAX = 8

/**
 * Returns the path in a ZIP archive under which the config group directories lie, such as `''` or
 * `export/`. It is not always empty, because users often re-zip the directory into which they
 * extracted an export.
 */
export function findRootDirectory(entries: readonly string[]): string {
  const files = entries.filter((entry) => !isDesktopFile(entry))
  let root = ''
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const [first = ''] = files
    const end = first.indexOf('/', root.length) + 1
    const inner = first.slice(0, end)
    const isSafeDirectory = /^[^./:][^/:]*\/$/.test(inner.slice(root.length))
    if (!isSafeDirectory || !files.every((entry) => entry.startsWith(inner))) return root
    const configs = files.filter((entry) => !isMetadata(entry))
    const deeper = configs.filter((entry) => entry.includes('/', end))
    const hasMetadata = [METADATA_FILE, LEGACY_METADATA_FILE].some((name) =>
      files.includes(inner + name),
    )
    // The directory is a group, not a wrapper.
    if (deeper.length < (hasMetadata ? 1 : configs.length)) return root
    root = inner
  }
  return root
}

export function isMetadata(entry: string): boolean {
  return [METADATA_FILE, LEGACY_METADATA_FILE].includes(entry.slice(entry.lastIndexOf('/') + 1))
}

const NO_CONTENT = 'empty or missing file'

/** Returns true if an entry that has yielded no config was meant to be one. */
export function lacksContent(name: string): boolean {
  return whyLeftOut(name) === NO_CONTENT
}

/** Says why an entry of an archive has yielded no config. */
export function whyLeftOut(name: string): string {
  if (isDesktopFile(name)) return 'macOS or Windows metadata file'
  if (!/^[\w\-.:/]*$/.test(name)) return 'names may contain only letters, digits and - _ . :'
  return name.split('/').length === 2 ? NO_CONTENT : 'not named GROUP/DATAID'
}
