import { defineCommand, switchFlag } from '../define-command.ts'
import type { CommandUsage } from '../command-types.ts'

export const TLS_USAGE: CommandUsage<'install', 'force'> = defineCommand({
  name: 'tls',
  summary: 'install or renew the certificate for HTTP and gRPC',
  subcommands: {
    install: {
      synopsis: 'CERT KEY',
      summary: 'check a certificate chain and its key, and give them to the server on this host',
      flags: {
        force: switchFlag(
          'accept a lost name, address or intermediate, or a certificate that is not for servers',
        ),
      },
    },
  },
  notes: [
    {
      verbs: ['install'],
      text: `  Run it as root, with PEM files. The first time, it changes the settings and
  asks for a restart. Later, it waits until the server serves the new
  certificate, and exits with 1 otherwise. It suits a renewal hook.
`,
    },
  ],
})
