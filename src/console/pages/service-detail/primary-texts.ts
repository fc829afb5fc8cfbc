import { defineTexts } from '../../i18n.ts'

export const primaryTexts = defineTexts(
  {
    title: 'Which server is the primary?',
    contested:
      'DNS returns no primary until you choose. Restarting or stopping a server decides nothing. ' +
      'Choose the server that has the data to keep; the evidence alone cannot tell.',
    superseded:
      'A superseded server still accepts writes. The usual remedy is to stop it or rebuild it ' +
      'as a replica. Make it the primary only if it has the data to keep.',
    isStale: 'The member that runs the checks did not respond, so results are missing.',
    first: 'was primary first',
    later: 'claimed the role later',
    unrelated: 'another database ID: may be empty',
    notRegistered: 'no longer registered',
    lastCheck: 'Last check',
    reports: { primary: 'Accepts writes', replica: 'Is a replica' },
    noResult: 'No result',
    timeline: 'Timeline',
    position: 'Log position',
    systemId: 'Database ID',
    evidenceAt: 'As of',
    choose: 'Make primary…',
    chooseOf: (address: string) => `Make primary: ${address}`,
    confirmTitle: (address: string) => `Make ${address} the primary?`,
    effect: (address: string) => `DNS returns ${address} as long as it accepts writes.`,
    losers: (addresses: string) =>
      `Superseded: ${addresses}. Cairn does not change the databases, so stop each superseded ` +
      'server or rebuild it as a replica. Writes that only it accepted are not copied.',
    notClaiming: 'Its last check failed, so DNS returns no primary until it is back.',
    confirm: 'Make primary',
    named: (address: string) => `${address} is now the primary.`,
    alreadyNamed: (address: string, by: string | null) =>
      `Nothing was changed: ${by ?? 'somebody else'} has meanwhile made ${address} the primary.`,
  },
  {
    title: '哪台服务器是主库？',
    contested:
      '在你做出选择之前，DNS 不返回主库。重启或停止服务器不会结束冲突。' +
      '请选择拥有需要保留的数据的服务器，仅凭下列证据无法判定。',
    superseded:
      '被取代的服务器仍可写入。通常应将其停止，或重建为从库。' +
      '仅当它拥有需要保留的数据时，才将其设为主库。',
    isStale: '负责检查的节点没有响应，检查结果不完整。',
    first: '原先的主库',
    later: '后来自称主库',
    unrelated: '数据库 ID 不同：可能是空库',
    notRegistered: '已不在注册表中',
    lastCheck: '最近检查',
    reports: { primary: '可写入', replica: '是从库' },
    noResult: '没有结果',
    timeline: '时间线',
    position: '日志位置',
    systemId: '数据库 ID',
    evidenceAt: '采集时间',
    choose: '设为主库…',
    chooseOf: (address) => `将 ${address} 设为主库`,
    confirmTitle: (address) => `将 ${address} 设为主库？`,
    effect: (address) => `只要 ${address} 可写入，DNS 就会返回它。`,
    losers: (addresses) =>
      `将被取代：${addresses}。Cairn 不会修改数据库，请自行停止被取代的服务器，或将其重建为从库。` +
      '只写入了这些服务器的数据不会被复制。',
    notClaiming: '它最近一次检查失败，恢复之前 DNS 不返回主库。',
    confirm: '设为主库',
    named: (address) => `${address} 已成为主库。`,
    alreadyNamed: (address, by) => `未做任何更改：${by ?? '其他人'} 已将 ${address} 设为主库。`,
  },
)
