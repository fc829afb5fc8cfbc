import { defineTexts, number, plural } from '../../i18n.ts'

export const importTexts = defineTexts(
  {
    compare: 'Compare with another namespace',
    import: 'Import configs',
    cloneFrom: (name: string) => `Clone from ${name}`,
    renamedFrom: (key: string) => `renamed from ${key}`,
    with: 'With',
    into: (name: string) => `Clone to ${name}…`,
    noOther: 'You have no read permission for configs in any other namespace.',
    fileHint:
      'Select a ZIP file exported from Cairn or Nacos. You can preview it before importing.',
    file: 'Select ZIP file…',
    skipped: (count: number) => `${plural(count, 'file', 'files')} skipped`,
    skippedReason: 'Each config must be a non-empty UTF-8 file with the path GROUP/DATA_ID.',
    cipherWarning:
      'This archive has encrypted (cipher-) configs but no data keys, and Nacos exports such ' +
      'configs as plain text. To keep them encrypted, copy them with ' +
      '“cairn import nacos --url URL”.',
    summary: ([added, other, localOnly]: readonly [number, number, number], same: number) =>
      [
        [added, 'missing'],
        [other, 'different'],
        [localOnly, 'only in this namespace'],
        [same, 'identical'],
      ]
        .filter(([count]) => Number(count) > 0)
        .map(([count, label]) => `${number(Number(count))} ${label}`)
        .join(', '),
    noDifferences: 'No differences.',
    caption: 'Differences',
    local: 'This namespace',
    isMissing: 'missing',
    isDifferent: 'different',
    isEncrypted: 'encrypted',
    encryptedNote:
      'Configs encrypted with different keys appear different even if their plain text is ' +
      'identical.',
    plainTextReason: (count: number, first: string) =>
      `Plain text would replace ${plural(count, 'encrypted config', 'encrypted configs')}` +
      `${count === 1 ? ':' : ', such as'} ${first}. ` +
      'To keep a config encrypted, publish it from a client that has the encryption plugin.',
    isLocalOnly: 'only in this namespace',
    onlySelected: (count: number) =>
      `Showing ${plural(count, 'selected config', 'selected configs')}`,
    copying: {
      single: (to: string) => `Clone to ${to}`,
      multiple: (count: number, to: string) =>
        `Clone ${plural(count, 'config', 'configs')} to ${to}`,
      from: (name: string) => `Cloned from ${name}`,
      done: (configs: string) => `Cloned ${configs}`,
    },
    importing: {
      single: (to: string) => `Import into ${to}`,
      multiple: (count: number, to: string) =>
        `Import ${plural(count, 'config', 'configs')} into ${to}`,
      from: (name: string) => `Imported from ${name}`,
      done: (configs: string) => `Imported ${configs}`,
    },
    replaces: (count: number) =>
      count === 0 ? '' : `Overwrites ${plural(count, 'existing config', 'existing configs')}.`,
    truncated: 'Only the first 10,000 configs on each side are compared.',
    count: (count: number, all: number) =>
      `${count === all ? '' : `${number(count)} of `}${plural(all, 'config', 'configs')}`,
    hasChanged: 'This config has changed since the comparison. Review it again.',
    compareAgain: 'Compare again',
    willBeRejected: (reason: string) => `This namespace will reject the config. ${reason}`,
    selectionGone: 'This browser tab does not have the selection of configs for this clone.',
    selectAgain: 'Select configs again',
    undoNote: 'Undo the clone or import',
    isUndone: 'Changes undone',
    partlyUndone: (configs: string) => `Reverted ${configs}`,
    changedSinceCopy: 'Not reverted, because somebody has changed it since.',
    grayContinues:
      'A selected config has a gray release in this namespace. ' +
      'That release continues, and its clients do not get the new content.',
    skipTitle: (count: number) => `Skip ${plural(count, 'config', 'configs')}?`,
    skipText: 'This namespace rejects the configs below. Nothing has been written yet.',
    skip: 'Skip and continue',
    progress: 'Progress',
    doneOf: (done: number, all: number) => `${number(done)} of ${plural(all, 'config', 'configs')}`,
    stop: 'Stop',
    allDifferences: 'All differences',
    open: (name: string) => `Open ${name}`,
  },
  {
    compare: '与其他命名空间对比',
    import: '导入配置',
    cloneFrom: (name) => `从 ${name} 克隆`,
    renamedFrom: (key) => `原名 ${key}`,
    with: '对比',
    into: (name) => `克隆到 ${name}…`,
    noOther: '没有其他可以读取配置的命名空间。',
    fileHint: '请选择从 Cairn 或 Nacos 导出的 ZIP 文件，导入前可以预览。',
    file: '上传文件…',
    skipped: (count) => `已跳过 ${number(count)} 个文件`,
    skippedReason: '配置文件的路径必须是 GROUP/DATA_ID，编码必须是 UTF-8，且内容不能为空。',
    cipherWarning:
      '此压缩包含有 cipher- 配置，但没有数据密钥，且 Nacos 会以明文导出这类配置。如需保持加密，请使用“cairn import nacos --url URL”复制。',
    summary: ([added, other, localOnly], same) =>
      [
        [added, '缺少'],
        [other, '不同'],
        [localOnly, '仅当前命名空间'],
        [same, '相同'],
      ]
        .filter(([count]) => Number(count) > 0)
        .map(([count, label]) => `${label} ${number(Number(count))} 个`)
        .join('，'),
    noDifferences: '没有差异。',
    caption: '差异',
    local: '当前命名空间',
    isMissing: '缺少',
    isDifferent: '不同',
    isEncrypted: '已加密',
    encryptedNote: '加密配置的密钥不同时，密文就不同，明文可能相同。',
    plainTextReason: (count, first) =>
      `明文将覆盖 ${number(count)} 个加密配置${count === 1 ? '：' : '，例如 '}${first}。` +
      '如需保持加密，请通过装有加密插件的客户端发布。',
    isLocalOnly: '仅当前命名空间',
    onlySelected: (count) => `仅所选 ${number(count)} 个`,
    copying: {
      single: (to) => `克隆到 ${to}`,
      multiple: (count, to) => `克隆 ${number(count)} 个配置到 ${to}`,
      from: (name) => `克隆自 ${name}`,
      done: (configs) => `已克隆 ${configs}`,
    },
    importing: {
      single: (to) => `导入到 ${to}`,
      multiple: (count, to) => `导入 ${number(count)} 个配置到 ${to}`,
      from: (name) => `导入自 ${name}`,
      done: (configs) => `已导入 ${configs}`,
    },
    replaces: (count) => (count === 0 ? '' : `将覆盖 ${number(count)} 个已有配置。`),
    truncated: '每一侧只对比前 10,000 个配置。',
    count: (count, all) => `${count === all ? '' : `${number(count)} / `}${number(all)} 个配置`,
    hasChanged: '此配置在对比之后已被修改，请重新查看。',
    compareAgain: '重新对比',
    willBeRejected: (reason) => `此命名空间将拒绝该配置。${reason}`,
    selectionGone: '当前浏览器标签页中没有此次克隆所选的配置。',
    selectAgain: '重新选择配置',
    undoNote: '撤销克隆或导入',
    isUndone: '已撤销',
    partlyUndone: (configs) => `已撤销 ${configs}`,
    changedSinceCopy: '此后已被他人修改，未撤销。',
    grayContinues: '所选配置在当前命名空间中有灰度版本。灰度会继续，灰度客户端不会收到新内容。',
    skipTitle: (count) => `跳过 ${number(count)} 个配置吗？`,
    skipText: '此命名空间会拒绝以下配置。目前尚未写入任何内容。',
    skip: '跳过并继续',
    progress: '进度',
    doneOf: (done, all) => `${number(done)} / ${number(all)} 个配置`,
    stop: '停止',
    allDifferences: '全部差异',
    open: (name) => `打开 ${name}`,
  },
)
