import { once } from 'node:events'
import { buffer } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromBufferPromise, validateFileName } from 'yauzl'
import { ZipFile } from 'yazl'
import { parseMetadataItems } from '../../../src/adapters/config-archive/metadata-yaml.ts'
import { packConfigs } from '../../../src/adapters/config-archive/pack.ts'
import { unpackConfigs } from '../../../src/adapters/config-archive/unpack.ts'
import { parseConfigGroup, parseDataId } from '../../../src/core/config/ids.ts'
import type { ExportedConfig } from '../../../src/core/config/exported-config.ts'
import { CairnError } from '../../../src/kernel/errors.ts'

/** Generates names, some of which would escape the extraction directory. */
const name = fc.oneof(
  fc.stringMatching(/^[\w\-.:]{1,30}$/),
  fc.constantFrom('.', '..', '...', 'a:b', 'C:', ':'),
)
const text = fc.string({ unit: 'grapheme' })
const config: fc.Arbitrary<ExportedConfig> = fc.record({
  group: name.map(parseConfigGroup),
  dataId: name.map(parseDataId),
  content: fc.string({ unit: 'grapheme', minLength: 1 }),
  type: fc.constantFrom('text', 'json', 'yaml', 'toml', 'unset'),
  app: text,
  description: text,
  labels: fc.option(fc.array(fc.stringMatching(/^[^,]+$/), { minLength: 1, maxLength: 3 }), {
    nil: undefined,
  }),
})
const configs = fc.uniqueArray(config, { selector: (one) => `${one.group}/${one.dataId}` })

test('configs round-trip through pack and unpack', async () => {
  await fc.assert(
    fc.property(configs, async (packed) => {
      const { configs, others } = await unpackConfigs(await buffer(packConfigs(packed)))
      expect(configs).toEqual(packed)
      expect(others).toEqual([])
    }),
    // Each run starts a thread.
    { numRuns: 20 },
  )
})

test('a file that only the metadata names is reported, and a lone CR ends a line', async () => {
  const zip = new ZipFile()
  zip.addBuffer(Buffer.from('metadata:\n- dataId: lost\n  group: G\n'), '.metadata.yml')
  zip.addBuffer(Buffer.from('G.a.app=shop\rG.b.app=mail'), '.meta.yml')
  zip.addBuffer(Buffer.from('x'), 'G/a')
  zip.end()
  expect(await unpackConfigs(await buffer(zip.outputStream))).toMatchObject({
    configs: [{ app: 'shop' }],
    others: ['G/lost'],
  })
})

test('an archive reads configs only as fast as it is consumed', async () => {
  let read = 0
  function* endless(): Generator<ExportedConfig> {
    for (;;) yield configNamed('G', `config-${read++}`)
  }
  const archive = packConfigs(endless())
  await once(archive, 'readable')
  // Gives an archive without backpressure the time to read on.
  await buffer(packConfigs(Array.from({ length: 50 }, (_, n) => configNamed('G', `other-${n}`))))
  expect(read).toBeLessThan(5)
  archive.destroy()
})

test('long metadata keeps its order, its aliases and the line numbers of its errors', () => {
  const names = Array.from({ length: 450 }, (_, n) => `config-${n}`)
  const list = names.map((dataId) => `- dataId: ${dataId}\n  group: G\n`).join('')
  expect(parseMetadataItems(`metadata:\n${list}`).map(({ dataId }) => dataId)).toEqual(names)
  expect(parseMetadataItems(`metadata:\n- group: &g shop\n${list}- group: *g\n`).at(-1)).toEqual({
    group: 'shop',
  })
  expect(parseMetadataItems(`metadata:\n- group: shop\nother:\n${list}`)).toHaveLength(1)
  expect(() => parseMetadataItems(`metadata:\n${list}- group: a: b\n`)).toThrow('line 902')
})

async function zipOf(files: Readonly<Record<string, string | Buffer>>): Promise<Buffer> {
  const zip = new ZipFile()
  for (const [name, content] of Object.entries(files)) zip.addBuffer(Buffer.from(content), name)
  zip.end()
  return buffer(zip.outputStream)
}

/** Builds a zip with one entry of the given name, including names that yazl rejects. */
async function zipWith(name: string): Promise<Buffer> {
  const harmless = '_'.repeat(name.length)
  const zip = await zipOf({ [harmless]: 'x' })
  return Buffer.from(zip.toString('latin1').replaceAll(harmless, name), 'latin1')
}

function configNamed(group: string, dataId: string): ExportedConfig {
  const ref = { group: parseConfigGroup(group), dataId: parseDataId(dataId) }
  return { ...ref, content: 'x', type: 'text', app: '', description: '' }
}

async function namesIn(zip: Buffer): Promise<readonly string[]> {
  const names: string[] = []
  const archive = await fromBufferPromise(zip, { lazyEntries: true })
  for await (const { fileName } of archive.eachEntry()) names.push(fileName)
  return names
}

test('both metadata formats are read as Java writes them', async () => {
  const metadata =
    "metadata:\n- appName: 'it''s'\n  dataId: a.b.json\n  desc: |-\n    two\n    lines\n  group: G\n  type: toml\n" +
    '- appName: 1.0\n  dataId: b\n  desc: "a \\e\\\n    \\ \\u4e2d\\x41"\n  group: G\n  type: text\n' +
    "- appName: a\n    b\n  dataId: c\n  desc: 'one\n\n    two'\n  group: G\n  type: json\n"
  const files = {
    'G/a.b.json': '1',
    'G/b': '2',
    'G/c': '2',
    'G/c.yml': '3',
    'top.txt': '4',
    'G/x/y': '5',
  }
  const old = 'G.a~b.app=not this\r\nG.c~yml.app=old\r\n'
  const zip = await zipOf({ ...files, '.metadata.yml': metadata, '.meta.yml': old })
  const { configs, others } = await unpackConfigs(zip)
  expect(configs.map(({ app, description, type }) => [app, description, type])).toEqual([
    ["it's", 'two\nlines', 'toml'],
    ['1.0', 'a \u001b \u4e2dA', 'text'],
    ['a b', 'one\ntwo', 'json'],
    ['old', undefined, 'yaml'],
  ])
  expect(others).toEqual(['top.txt', 'G/x/y'])
})

const ITEM = 'group: G\ndataId: a\ntype: json\nappName: no\nconfigTags: blue,team-a\n'
const DASHED = `- ${ITEM.trim().replaceAll('\n', '\n  ')}\n`

test.each([
  ['as Nacos writes them', `metadata:\n${DASHED}`],
  ['with a BOM', `\uFEFFmetadata:\n${DASHED}`],
  ['with Windows line ends', `metadata:\n${DASHED}`.replaceAll('\n', '\r\n')],
  ['after a comment and a document start', `# mine\n---\nmetadata:\n${DASHED}`],
  ['with blank lines and comments', `\nmetadata:\n\n${DASHED.replace('\n', ' # x\n\n')}\n\n`],
  ['with an indented list', `metadata:\n${DASHED.replaceAll(/^/gm, '    ').trimEnd()}`],
  [
    'with the dash on a line of its own',
    `metadata:\n  -\n${ITEM.replaceAll(/^/gm, '    ').trimEnd()}`,
  ],
  [
    'on one line',
    `metadata: [{${ITEM.trim().replaceAll('\n', ', ').replace('blue,team-a', '"blue,team-a"')}}]`,
  ],
])('metadata are read %s', async (_how, metadata) => {
  const { configs, others } = await unpackConfigs(
    await zipOf({ 'G/a': '1', '.metadata.yml': metadata }),
  )
  expect(others).toEqual([])
  expect(configs).toMatchObject([{ type: 'json', app: 'no', labels: ['blue', 'team-a'] }])
})

/** An unrealistically deep path, which must still be handled quickly. */
const DEEP = `${'a/'.repeat(30_000)}b`

test.each(['metadata: []\n', 'metadata:\n', '', '# nothing\n'])(
  'no metadata: %j',
  async (metadata) => {
    const zip = await zipOf({ 'G/a.json': '1', '.metadata.yml': metadata })
    expect((await unpackConfigs(zip)).configs).toMatchObject([{ type: 'json' }])
  },
)

test('type aliases are recognized and unknown types are ignored', async () => {
  const types = ['YAML', 'yml', 'Json', 'ini']
  const items = types.map((type, n) => `- {group: G, dataId: ${n}.xml, type: ${type}}\n`)
  const files = Object.fromEntries(types.map((_, n) => [`G/${n}.xml`, '1']))
  const zip = await zipOf({ ...files, '.metadata.yml': `metadata:\n${items.join('')}` })
  const { configs } = await unpackConfigs(zip)
  expect(configs.map(({ type }) => type)).toEqual(['yaml', 'yaml', 'json', 'xml'])
})

const BINARY = Buffer.from([0, 5, 22, 7, 0xff, 0xfe])

test('files added by Finder and Explorer are skipped', async () => {
  const zip = await zipOf({
    'G/a': '1',
    '.DS_Store': BINARY,
    'G/.DS_Store': BINARY,
    'G/Thumbs.db': Buffer.alloc(3e6),
    'G/desktop.ini': 'x',
    'G/._a': BINARY,
    '__MACOSX/._G': BINARY,
    '__MACOSX/G/._a': BINARY,
  })
  const { configs, others } = await unpackConfigs(zip)
  expect(configs).toMatchObject([{ group: 'G', dataId: 'a' }])
  expect(others).toEqual([
    '.DS_Store',
    'G/.DS_Store',
    'G/Thumbs.db',
    'G/desktop.ini',
    'G/._a',
    '__MACOSX/',
  ])
})

test('a config may have the name of such a system file if the metadata list it', async () => {
  const zip = await buffer(packConfigs([configNamed('G', 'desktop.ini')]))
  expect((await unpackConfigs(zip)).configs).toMatchObject([{ dataId: 'desktop.ini' }])
})

test.each<[string, Readonly<Record<string, string>>, readonly string[], readonly string[]]>([
  [
    'with metadata',
    { 'x/G/a': '1', 'x/note.txt': '2', 'x/.metadata.yml': '' },
    ['G/a'],
    ['x/note.txt'],
  ],
  ['with old metadata', { 'x/.meta.yml': '', 'x/G/a': '1' }, ['G/a'], []],
  ['without', { 'x/G/a': '1', 'x/H/b': '2', '__MACOSX/x/._G': '3' }, ['G/a', 'H/b'], ['__MACOSX/']],
  ['twice', { 'x/y/G/a': '1', 'x/y/G/b': '2' }, ['G/a', 'G/b'], []],
  ['with Windows separators', { 'x\\G\\a': '1', 'x\\.metadata.yml': '' }, ['G/a'], []],
  ['which is a group', { 'G/a': '1', 'G/sub/b': '2' }, ['G/a'], ['G/sub/b']],
  [
    'which is a group with metadata',
    { 'G/a': '1', 'G/.metadata.yml': '' },
    ['G/a'],
    ['G/.metadata.yml'],
  ],
  ['30,000 times', { [DEEP]: '1' }, [], [DEEP]],
])('an enclosing directory, %s', async (_what, files, wanted, left) => {
  const { configs, others } = await unpackConfigs(await zipOf(files))
  expect(configs.map(({ group, dataId }) => `${group}/${dataId}`)).toEqual(wanted)
  expect(others).toEqual(left)
})

test.each([
  ['../b', '..', 'b'],
  ['a:/b', 'a:', 'b'],
  ['aa/.', 'aa', '.'],
])('the entry %s of Nacos is a config', async (name, group, dataId) => {
  const { configs, others } = await unpackConfigs(await zipWith(name))
  expect(configs).toMatchObject([{ group, dataId, content: 'x' }])
  expect(others).toEqual([])
})

test.each(['/etc/passwd', '../../a', 'C:/Windows/a'])(
  'the entry %s is skipped and not used as a path',
  async (name) => {
    const { configs, others } = await unpackConfigs(await zipWith(name))
    expect(configs).toEqual([])
    expect(others).toEqual([name])
  },
)

test('no entry escapes the extraction directory', async () => {
  const names = ['..', 'a:b', 'plain']
  const packed = names.flatMap((group) => names.map((dataId) => configNamed(group, dataId)))
  const found = await namesIn(await buffer(packConfigs(packed)))
  expect(found).toContain('plain/plain')
  expect(found).toHaveLength(packed.length + 1)
  expect(found.filter((name) => validateFileName(name) !== null)).toEqual([])
})

test('an empty file is not a config', async () => {
  const { configs, others } = await unpackConfigs(await zipOf({ 'G/a': '', 'G/b': 'b' }))
  expect(configs.map(({ dataId }) => dataId)).toEqual(['b'])
  expect(others).toEqual(['G/a'])
})

test('an archive of Nacos 1 can be written', async () => {
  const one = { group: parseConfigGroup('G'), dataId: parseDataId('a.b.json'), content: '{}' }
  const packed = { ...one, type: 'json', app: 'shop', description: '' }
  const zip = await buffer(packConfigs([packed], true))
  expect(zip.includes('.meta.yml')).toBe(true)
  expect((await unpackConfigs(zip)).configs).toEqual([{ ...packed, description: undefined }])
})

/** Overwrites the size of the first entry in the archive's central directory. */
function forgeSize(zip: Buffer, size: number): Buffer {
  const at = zip.indexOf('PK\u0001\u0002')
  zip.writeUInt32LE(size, at + 24)
  return zip
}

test.each([
  ['not a ZIP file', () => Buffer.from('hello'), /cannot be unpacked/],
  [
    'a truncated archive',
    async () => (await zipOf({ 'G/a': 'x' })).subarray(0, 60),
    /cannot be unpacked/,
  ],
  ['a large entry', () => zipOf({ 'G/a': Buffer.alloc(3e6) }), /G\/a exceeds 2097152 bytes/],
  [
    'a large entry that declares a small size',
    async () => forgeSize(await zipOf({ 'G/a': Buffer.alloc(3e6) }), 100),
    /G\/a cannot be unpacked: too many bytes/,
  ],
  [
    'many entries that are large together',
    () =>
      zipOf(
        Object.fromEntries(Array.from({ length: 40 }, (_, n) => [`G/${n}`, Buffer.alloc(2e6)])),
      ),
    /exceeds 67108864 bytes/,
  ],
  [
    'too many entries',
    async () => {
      const zip = await zipOf({ 'G/a': '' })
      // The entry count in the end-of-central-directory record.
      zip.writeUInt16LE(30_001, zip.length - 12)
      return zip
    },
    /more than 30000 entries/,
  ],
  ['another charset', () => zipOf({ 'G/a': Buffer.from([0xd6, 0xd0]) }), /G\/a cannot be unpacked/],
  [
    'more metadata than its files need',
    () => zipOf({ 'G/a': '', '.metadata.yml': Buffer.alloc(100_000, '\n') }),
    /metadata.yml has more than 67584 characters/,
  ],
  [
    'no YAML',
    () => zipOf({ '.metadata.yml': 'a: "b' }),
    /metadata.yml cannot be read: Missing closing "quote at line 1, column 6/,
  ],
  ['YAML without a list', () => zipOf({ '.metadata.yml': 'a: b' }), /"metadata" list is missing/],
])('rejects %s', async (_what, make, reason) => {
  await expect(unpackConfigs(await make())).rejects.toThrow(reason)
})

test('corrupt content is rejected', async () => {
  const zip = await zipOf({ 'G/a': 'some text' })
  const at = zip.indexOf('PK\u0001\u0002')
  zip.writeUInt32LE(1, at + 16)
  await expect(unpackConfigs(zip)).rejects.toThrow('checksum')
})

test.each(['[', '[,', '? ', '&a ', '- ', '\n', "'\n", '- a:\n', '- a: "\\\n'])(
  'pathological metadata are rejected or ignored: %j',
  async (piece) => {
    const many = piece.repeat(20_000 / piece.length)
    for (const metadata of [many, `metadata:\n- desc: "${many}`]) {
      const zip = await zipOf({ 'G/a': '1', '.metadata.yml': metadata })
      const outcome = await unpackConfigs(zip).catch((error: unknown) => error)
      if (outcome instanceof CairnError) expect(outcome.message).toContain('cannot be read')
      else expect(outcome).toMatchObject({ configs: [{ dataId: 'a', type: 'text' }], others: [] })
    }
  },
)
