import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { COMMAND_SPECS } from '../../../../src/app/cli/command-table.ts'
import type { CommandContext, CommandJob } from '../../../../src/app/cli/command-types.ts'
import { errorMessage } from '../../../../src/kernel/errors.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

/** Runs a command, and returns its output followed by its exit code or error. */
type Run = (...words: readonly string[]) => Promise<string>

async function serve(http: HttpFixture): Promise<Run> {
  const url = await http.server.listen({ host: '127.0.0.1', port: 0 })
  return async (noun = '', ...words) => {
    const flags = new Map(
      words
        .filter((word) => word.startsWith('--'))
        .map((word) => [word.slice(2).replace(/=.*/, ''), word.split('=')[1] ?? 'true']),
    )
    const positionals = words.filter((word) => !word.startsWith('--'))
    const job = COMMAND_SPECS.get(noun)?.parse(positionals, flags, {}) as CommandJob
    let output = ''
    const write = (part: string): void => void (output += part)
    const context: Partial<CommandContext> = { url, zone: 'nacos.', write, writeStderr: write }
    const result = await job(context as CommandContext).catch(errorMessage)
    return `${output}=> ${result}`
  }
}

const HOSTS = '# Büro\r\n127.0.0.1 localhost\r\n10.0.0.5\tNAS files # storage\r\n'

test.each([
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${HOSTS}`)],
  ['UTF-16', Buffer.from(`\uFEFF${HOSTS}`, 'utf16le')],
  ['Latin-1', Buffer.from(HOSTS, 'latin1')],
  ['carriage returns alone', Buffer.from(HOSTS.replaceAll('\n', ''))],
])('import reads a hosts file in %s', async (_, content) => {
  await using http = new HttpFixture()
  const run = await serve(http)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-records-'))
  const path = join(folder.path, 'hosts')
  writeFileSync(path, content)
  expect(await run('record', 'import', path, '--domain=lan')).toMatch(/Skipped 1 line.*\n=> 0$/)
  expect(await run('record', 'show', 'nas.lan')).toMatch(/nas\.lan\. +A +60 +10\.0\.0\.5 +reverse/)
  writeFileSync(path, '10.0.0.6 printer\n10.0.0.256 scanner\n')
  expect(await run('record', 'import', path)).toContain(`${path}:2: "10.0.0.256" is not a valid`)
  expect(await run('record', 'list', 'printer')).toBe('no records found\n=> 0')
})

test('import accepts an empty file beside others, unless it prunes', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-records-'))
  const [empty, full] = [join(folder.path, 'empty.conf'), join(folder.path, 'lan.conf')]
  writeFileSync(empty, '')
  writeFileSync(full, 'host-record=nas.lan,10.0.0.5\n')
  expect(await run('record', 'import', empty)).toContain('the file has no records')
  const pruned = await run('record', 'import', empty, full, '--owner=git', '--prune')
  expect(pruned).toContain(`${empty}: the file has no records`)
  expect(await run('record', 'import', empty, full)).toMatch(/=> 0$/)
  expect(await run('record', 'show', 'nas.lan')).toContain('10.0.0.5')
})

test('a dry run, an unquoted value and an empty argument change nothing', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  await run('record', 'add', 'nas.lan', '10.0.0.5', '10.0.0.6')
  const before = await run('record', 'export')
  expect(before).toContain('10.0.0.6')
  expect(await run('record', 'set', 'nas.lan', '10.0.0.7', '--dry-run')).toContain('was 10.0.0.5')
  expect(await run('record', 'add', 'lan', 'MX', '10', 'mail.lan')).toContain("MX '10 mail.lan'")
  expect(await run('record', 'delete', 'nas.lan', 'A', '')).toContain('must not be empty')
  expect(await run('record', 'delete', 'nas.lan', '10.0.0.9')).toContain('does not exist')
  expect(await run('record', 'export')).toBe(before)
})

test('a zone with records is deleted only when the command says what becomes of them', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  await run('record', 'add', 'nas.lan', '10.0.0.5')
  await run('zone', 'add', 'lan')
  for (const flags of [[], ['--yes'], ['--accept-all'], ['--dry-run']]) {
    expect(await run('zone', 'delete', 'lan', ...flags)).toMatch(
      /has records: nas\.lan\.\n.*--keep-records.*--delete-records/,
    )
  }
  expect((await http.request('DELETE /cairn/v1/zone?name=lan')).status).toBe(409)
  expect(await run('zone', 'delete', 'lan', '--keep-records')).toBe('deleted the zone lan.\n=> 0')
  await run('zone', 'add', 'lan')
  expect(await run('zone', 'delete', 'lan', '--delete-records')).toContain('deleted nas.lan. A')
  await run('zone', 'add', 'lan', '--ns=ns.example')
  expect(await run('zone', 'delete', 'lan')).toMatch(/deleted the zone lan.*=> 0$/s)
})

test.each([[[]], [['--owner=git', '--prune']]])(
  'an import with %j keeps and names later edits until it is forced',
  async (flags) => {
    await using http = new HttpFixture()
    const run = await serve(http)
    using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-records-'))
    const path = join(folder.path, 'hosts')
    const importHosts = (text: string, ...more: readonly string[]): Promise<string> => {
      writeFileSync(path, text)
      return run('record', 'import', path, ...flags, ...more)
    }
    await importHosts('10.0.0.1 a.lan\n10.0.0.2 b.lan\n')
    await run('record', 'set', 'a.lan', '10.0.0.11')
    await run('record', 'add', 'c.lan', 'CNAME', 'b.lan')

    const second = '10.0.0.1 a.lan\n10.0.0.22 b.lan\n10.0.0.3 c.lan\n'
    const skipped = await importHosts(second)
    expect(skipped).toContain(`${path}:1: a.lan. A was edited in Cairn`)
    expect(skipped).toContain(`${path}:3: c.lan. CNAME was edited in Cairn`)
    expect(skipped).toMatch(/^set b\.lan\. A to 10\.0\.0\.22.*skipped 2 edited.*=> 1$/s)
    expect(await run('record', 'show', 'a.lan')).toContain('10.0.0.11')

    // Once the file has the edit, the file decides again.
    const agreed = '10.0.0.11 a.lan\n10.0.0.22 b.lan\n'
    expect(await importHosts(agreed)).toBe('no changes\n=> 0')
    expect(await importHosts(second.replace(/.*c\.lan\n/, ''))).toMatch(/^set a\.lan.*=> 0$/s)

    expect(await importHosts(second, '--force', '--dry-run')).toContain('deleted c.lan. CNAME')
    expect(await importHosts(second, '--force')).toMatch(/=> 0$/)
    expect(await importHosts(second.replace('0.3', '0.33'))).toMatch(/^set c\.lan.*=> 0$/s)
  },
)

test('pruning spares an edited record, and the addresses beside one', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-records-'))
  const path = join(folder.path, 'records')
  writeFileSync(path, 'a.lan. 60 A 10.0.0.1\nb.lan. 60 A 10.0.0.2\nb.lan. 60 AAAA fd00::2\n')
  const prune = ['record', 'import', path, '--owner=git', '--prune', '--accept-all']
  await run(...prune)
  await run('record', 'add', 'a.lan', '10.0.0.11')
  await run('record', 'set', 'b.lan', 'fd00::22')
  const before = await run('record', 'export')
  writeFileSync(path, 'b.lan. 60 CNAME elsewhere.example.\n')
  expect(await run(...prune)).toMatch(/a\.lan\. A was edited in Cairn, and is not pruned.*=> 1$/s)
  expect(await run('record', 'export')).toBe(before)
  expect(await run(...prune, '--force')).toMatch(/deleted a\.lan\. A.*3 deleted\n.*=> 0$/s)
})

test('control characters of a record never reach the terminal', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  const added = await run('record', 'add', 'note.lan', 'TXT', 'a\u001B[2Jb')
  for (const output of [added, await run('record', 'list'), await run('record', 'export')]) {
    expect(output).toContain(String.raw`"a\027[2Jb"`)
  }
})

test("a host's other names are reported, and move with one command", async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  for (const name of ['nas.lan', 'nas', 'files']) await run('record', 'add', name, '10.0.0.5')
  await run('record', 'add', 'pair.lan', '10.0.0.5', '10.0.0.50')
  expect(await run('record', 'set', 'nas.lan', '10.0.0.6')).toContain(
    'of files, nas, pair.lan; if it should not be, run: cairn record move 10.0.0.5 10.0.0.6',
  )
  expect(await run('record', 'move', '10.0.0.5', 'nas.lan')).toContain('has other addresses')
  await run('record', 'move', '10.0.0.5', '10.0.0.6')
  expect(await run('record', 'list', '10.0.0.5')).toBe('no records found\n=> 0')
  await run('record', 'delete', 'pair.lan', '10.0.0.6')

  // Neither step may make an alias of the name to which the alias leads.
  expect(await run('record', 'set', 'files', 'nas.lan')).not.toContain('is still the address')
  await run('record', 'move', '10.0.0.6', 'files')
  expect((await run('record', 'export')).replaceAll('\t60\tIN\t', ' ')).toContain(
    'files. CNAME\tnas.lan.\nnas. CNAME\tfiles.\nnas.lan. A\t10.0.0.6\npair.lan. A\t10.0.0.50\n',
  )
  expect(await run('record', 'delete', 'files')).toContain('puts nas at risk')
  const deletion = await run('record', 'delete', 'files', '--accept=nas')
  expect(deletion).toContain('aliases still point to it: nas.')
  await run('record', 'add', 'old', '10.0.0.50')
  expect(await run('record', 'delete', 'old')).toContain('cairn record delete 10.0.0.50')
  await run('record', 'delete', '10.0.0.50')
  expect(await run('record', 'list', 'pair')).toBe('no records found\n=> 0')
})

test('a short name stands for its host, and likely slips get a note', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  await run('record', 'add', 'pc04.lan', '10.0.0.4', '--short', '--reverse', '--note=Front desk')
  expect(await run('record', 'set', 'pc04', '10.0.0.5')).toMatch(/^set pc04.lan. A .*\n=> 0$/)
  expect(await run('record', 'list', 'front')).toContain('# Front desk')
  expect(await run('record', 'set', 'pc4.lan', '10.0.0.5')).toMatch(
    /also the address of pc04.lan.*did not exist.*no PTR/s,
  )
  expect(await run('record', 'add', 'pc04.lan', 'fd00::4')).toContain('reverse, short name')
  expect(await run('record', 'add', 'pc04.lan', '10.0.0.6')).toContain('keeps its other addresses')
  expect(await run('record', 'add', 'tv.lna', '10.0.0.7')).toContain('first record in lna.')
  expect(await run('record', 'add', 'tv', '10.0.0.8')).toContain('added tv.lan. A')
  expect(await run('record', 'add', 'wiki', 'tv')).toContain('added wiki.lan. CNAME tv.lan.')
  const inNetwork = await run('record', 'list', '10.0.0.7/31')
  expect(new Set(inNetwork.match(/^\w+\.l\w+/gm))).toEqual(new Set(['pc04.lan', 'tv.lna']))
  expect(await run('record', 'add', 'own.', '10.0.0.9')).toContain('added own. A')
  expect(await run('record', 'export', '--hosts')).toMatch(
    /^10.0.0.5\tpc04.lan pc04\t# Front desk\n.*\tpc4.lan pc4\n.*# wiki.lan CNAME/s,
  )
  await run('record', 'set', 'pc04', '10.0.0.5', '--note=')
  expect(await run('record', 'list', 'front')).toContain('no records found')
})

test('a repeated deletion of one label leaves the host of that name in the domain', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  await run('record', 'add', 'nas.lan', '10.0.0.5', '--short')
  for (const name of ['mail.', 'mail.lan']) await run('record', 'add', name, '10.0.0.6')
  expect(await run('record', 'delete', 'mail')).toContain('deleted mail. A')
  expect(await run('record', 'delete', 'mail')).toContain('does not exist')
  expect(await run('record', 'delete', 'nas')).toContain('deleted nas.lan. A')
  expect(await run('record', 'export')).toContain('mail.lan.')
})

test("an alias's target of one label is an existing host, or else a service", async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  for (const serviceName of ['orders', 'nas', 'A@@pay', 'A@@cart', 'B@@cart', 'A@@orders']) {
    const query = { serviceName, ip: '10.0.1.1', port: '80' }
    await http.server.inject({ method: 'POST', url: '/nacos/v1/ns/instance', query })
  }
  await run('record', 'add', 'nas.lan', '10.0.0.5', '--short')
  expect(await run('record', 'add', 'a.lan', 'nas')).toContain('CNAME nas.lan.')
  expect(await run('record', 'add', 'b.lan', 'orders')).toContain('CNAME orders.nacos.')
  expect(await run('record', 'add', 'c.lan', 'ALIAS', 'orders')).toContain('ALIAS orders.nacos.')
  expect(await run('record', 'add', 'i.lan', 'nas')).toContain(
    'means nas.lan. here, not nas.nacos.',
  )
  const alias = await run('record', 'add', 'j.lan', 'ALIAS', 'nas')
  expect(alias).toContain('ALIAS nas.nacos.')
  expect(alias).not.toContain('use full names')
  expect(await run('record', 'add', 'd.lan', 'pay')).toMatch(/CNAME pay\.\S+\.nacos\./)
  expect(await run('record', 'add', 'f.lan', 'Orders')).toContain('CNAME orders.nacos.')
  expect(await run('record', 'add', 'g.lan', 'ordrs')).toContain('no host or service here')
  expect(await run('record', 'add', 'h.lan', 'nas')).not.toContain('no host or service here')
  expect(await run('record', 'add', 'e.lan', 'cart')).toContain('several groups have a service')
  await run('record', 'add', 'scope.lab', '10.0.0.7', '--short')
  await run('record', 'add', 'orders.lab', '10.0.0.6', '--short=false')
  expect(await run('record', 'add', 'f.lan', 'orders')).toContain(
    'orders means orders.nacos. here, not orders.lab.',
  )
})

test('the other names of a replaced address are offered the new one', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  await run('record', 'add', 'pool.lan', '10.0.6.11', '10.0.6.12', '10.0.6.14')
  await run('record', 'add', 'web.lan', '10.0.6.12', '10.0.6.14')
  const set = (...values: string[]) => run('record', 'set', 'pool.lan', ...values)
  expect(await set('10.0.6.11', '10.0.6.13', '10.0.6.14')).toContain('move 10.0.6.12 10.0.6.13')
  expect(await set('10.0.6.11', '10.0.6.13')).not.toContain('record move')
})

test('a change of several names spares one that was added after the preview', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  await run('zone', 'add', 'lan')
  for (const name of ['b.lan', 'a.lan']) await run('record', 'add', name, '10.0.0.1')
  const remove = async (path: string, expected: object) => {
    const url = `/cairn/v1/${path}&expected=${encodeURIComponent(JSON.stringify(expected))}`
    return (await http.server.inject({ method: 'DELETE', url })).statusCode
  }
  const [address, zone] = ['records/address?address=10.0.0.1', 'zone?name=lan&keepRecords=false']
  expect(await remove(address, { names: ['a.lan.'] })).toBe(409)
  expect(await remove(zone, { removed: 1 })).toBe(409)
  expect(await remove(address, { names: ['a.lan.', 'b.lan.'] })).toBe(200)
  expect(await remove(zone, { removed: 0 })).toBe(200)
})

function writeFiles(files: Record<string, string>): readonly string[] {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-records-'))
  onTestFinished(() => folder.remove())
  return Object.entries(files).map(([name, text]) => {
    writeFileSync(join(folder.path, name), text)
    return join(folder.path, name)
  })
}

test('changes warn of what they infer or leave out, and suggest no move to an alias', async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  const files = writeFiles({ a: '10.0.0.1 old git', b: '10.0.0.2 db', 'a.jnl': '' }).slice(0, 2)
  const check = ['record', 'import', ...files, '--domain=lan', '--dry-run', '--exit-code']
  expect(await run(...check)).toMatch(/journal.*=> 1$/s)
  await run(...check.slice(0, -2))
  expect(await run(...check)).toMatch(/=> 0$/)
  expect(await run('record', 'set', 'git.lan', 'gitlab.nacos')).not.toContain('record move')
  expect(await run('record', 'move', '10.0.0.1', '10.0.0.2')).toMatch(/no PTR for old.*=> 0$/s)
  expect(await run('record', 'add', 'wpad.lan', '10.0.0.3')).toContain('proxy settings')
  await run('record', 'add', 'scope.lab', '10.0.7.1', '--short')
  await run('record', 'add', 'db.lab', '10.0.7.2')
  expect(await run('record', 'set', 'db', '10.0.0.4')).toContain(
    'db means db.lan. here, not db.lab.',
  )
})

test("a site's keys are taken from BIND's file, unless they are weak", async () => {
  await using http = new HttpFixture()
  const run = await serve(http)
  const secret = 'ab//'.repeat(8)
  const [file] = writeFiles({
    keys: `// key "dhcp" { algorithm hmac-md5; };
      key "DHCP." { algorithm HMAC-SHA512; /* old */ secret "${secret}"; };
      key old { algorithm HMAC-MD5.SIG-ALG.REG.INT; secret "${secret}"; };
      key short { algorithm hmac-sha1; secret "abcdabcdabcd"; };`,
  })
  const add = (name: string) => run('zone', 'key add', 'lan', name, `--file=${file}`)
  for (const zone of ['lan', 'lab']) await run('zone', 'add', zone)
  expect([await add('dhcp'), await add('dhcp')]).toEqual([
    'added the key dhcp\n=> 0',
    'no changes\n=> 0',
  ])
  expect(await add('old')).toContain('MD5 is not safe')
  expect(await add('short')).toContain('has 9 bytes, but needs 16')
  await run('zone', 'key set', 'dhcp', '--zones=lan,lab', '--transfer')
  await run('zone', 'key set', 'dhcp', '--types=A')
  expect(JSON.parse(await http.text('GET /cairn/v1/zone/keys'))).toMatchObject({
    keys: [
      {
        zones: ['lan.', 'lab.'],
        types: ['A'],
        mayTransfer: true,
        algorithm: 'hmac-sha512',
      },
    ],
  })
})
