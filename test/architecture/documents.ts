import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { listFiles } from './tree.ts'

/** Directories whose Markdown files are written for operators, except `docs/internals`. */
const MANUAL_DIRS = ['docs', 'systemd', 'zones', 'grafana']
const DEVELOPER_DIRS = ['src', 'test', 'bench', '.github', '.ci']
/** Directories whose other files name pages in help texts, comments and alert annotations. */
const REFERRING_DIRS = ['src', 'systemd', 'zones', 'grafana', '.ci']
/** The Node client's README is user documentation, although it is stored in `src`. */
const CLIENT_README = 'src/client/README.md'
const FENCED_BLOCK = /^ *```.*\n[\s\S]*?^ *```$/gm
const PAGE_PATH = /(?<![\w./-])(?:docs|systemd|zones|grafana|src)\/[\w./-]+\.md(?:#[\w-]+)?/g

/** Returns the pages that operators read. Their examples are executed. */
export function listManual(root: string): readonly string[] {
  const pages = listFiles(root, MANUAL_DIRS).filter((path) => !path.startsWith('docs/internals/'))
  return [...readdirSync(root), ...pages].filter(isMarkdown)
}

function listDocuments(root: string): readonly string[] {
  const nested = listFiles(root, [...MANUAL_DIRS, ...DEVELOPER_DIRS])
  return [...readdirSync(root), ...nested].filter(isMarkdown)
}

function isMarkdown(path: string): boolean {
  return path.endsWith('.md')
}

function read(root: string, path: string): string {
  return readFileSync(join(root, path), 'utf8')
}

/** Returns the relative targets of a page's links and images. */
function relativeLinks(markdown: string): readonly string[] {
  const prose = markdown.replaceAll(FENCED_BLOCK, '')
  const links = prose.matchAll(/\]\(([^)\s]+)[^)]*\)| (?:src|srcset|href)="([^"]+)"/g)
  return [...links]
    .map((match) => match[1] ?? match[2] ?? '')
    .filter((link) => !/^[a-z]+:/.test(link))
}

/** Checks that relative links in all Markdown files resolve, including their anchors. */
export function checkLinks(root: string): readonly string[] {
  return listDocuments(root).flatMap((path) =>
    relativeLinks(read(root, path))
      .filter((link) => {
        const target = link.startsWith('#') ? `${path}${link}` : join(dirname(path), link)
        return !targetExists(root, target)
      })
      .map((link) => `${path} has a broken link: ${link}`),
  )
}

/** Checks that the pages named in source code, settings files and alert rules exist. */
export function checkPagePaths(root: string): readonly string[] {
  return listFiles(root, REFERRING_DIRS)
    .filter((path) => !isMarkdown(path))
    .flatMap((path) =>
      [...new Set(read(root, path).match(PAGE_PATH))]
        .filter((target) => !targetExists(root, target))
        .map((target) => `${path} refers to a missing page: ${target}`),
    )
}

/** Returns whether `FILE` or `FILE#ANCHOR`, relative to the root, exists. */
function targetExists(root: string, target: string): boolean {
  const [path = '', anchor] = target.split('#')
  if (!existsSync(join(root, path))) return false
  if (anchor === undefined || !isMarkdown(path)) return true
  return listAnchors(read(root, path)).includes(anchor)
}

/** Returns the anchors that repository browsers generate. Repeated headings are numbered. */
function listAnchors(markdown: string): readonly string[] {
  const counts = new Map<string, number>()
  const headings = markdown.replaceAll(FENCED_BLOCK, '').matchAll(/^#+ (.+)$/gm)
  return [...headings].map(([, title = '']) => {
    const text = title.replaceAll(/\]\([^)]*\)|[^\p{L}\p{N} _-]/gu, '')
    const anchor = text.toLowerCase().replaceAll(' ', '-')
    const count = counts.get(anchor) ?? 0
    counts.set(anchor, count + 1)
    return count === 0 ? anchor : `${anchor}-${count}`
  })
}

/** Checks that the manual has no links into the source code. */
export function checkManual(root: string): readonly string[] {
  return listManual(root).flatMap((path) =>
    relativeLinks(read(root, path))
      .map((link) => join(dirname(path), link))
      .filter((target) => target.startsWith('src/') && !target.startsWith(CLIENT_README))
      .map((target) => `${path} links to source code: ${target}`),
  )
}

/** Checks that each documented `npm run NAME` or `src/launcher/node FILE` command exists. */
export function checkCommands(root: string): readonly string[] {
  const scripts = scriptsOf(root)
  return ['.ci/run', ...listDocuments(root)].flatMap((path) => {
    const named = read(root, path).matchAll(/\b(?:npm run|src\/launcher\/node) ([\w:./-]+)/g)
    return [...named]
      .map((match) => match[1] ?? '')
      .filter((name) => !scripts.includes(name) && !existsSync(join(root, name)))
      .map((name) => `${path} names a missing script: ${name}`)
  })
}

/** Returns a page's code blocks, each with its marker comment. Diagrams lose their labels. */
export function codeBlocksOf(root: string, path: string): readonly string[] {
  const blocks = read(root, path).match(/^(?:<!--.*-->\n)*```.*\n[\s\S]*?^```$/gm) ?? []
  return blocks.map((block) =>
    block.startsWith('```mermaid') ? block.replaceAll(/".*?"/g, '') : block,
  )
}

/** The codes that the table in `docs/reference/errors.md` documents, in its order. */
export function documentedCodes(root: string): readonly string[] {
  const text = readFileSync(join(root, 'docs/reference/errors.md'), 'utf8')
  const rows = [...text.matchAll(/^\| `(\w+)` \| \d{3} \|/gm)]
  return rows.map((row) => row[1] ?? '')
}

function scriptsOf(root: string): readonly string[] {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly scripts: Readonly<Record<string, string>>
  }
  return Object.keys(manifest.scripts)
}

export function dependenciesOf(root: string): readonly string[] {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly dependencies: Readonly<Record<string, string>>
  }
  return Object.keys(manifest.dependencies)
}
