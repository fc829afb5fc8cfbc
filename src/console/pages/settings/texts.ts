import { defineTexts, number } from '../../i18n.ts'

export const settingsTexts = defineTexts(
  {
    title: 'Settings',
    onlyAdmins: 'Only administrators can view settings.',
    howToChange: 'To change a setting, edit the settings file on this server.',
    filter: 'Filter settings',
    hint: 'Name or value',
    name: 'Name',
    value: 'Value',
    source: 'Source',
    secret: 'hidden',
    unset: 'not set',
    restartPending: (names: readonly string[]) =>
      `Restart this server to apply the new values of: ${names.join(', ')}`,
    untilRestart: 'until the restart',
    byDefault: 'default',
    shown: (shown: number, all: number) => `${number(shown)} of ${number(all)}`,
    noMatches: 'No matching settings.',
  },
  {
    title: '设置',
    onlyAdmins: '只有管理员可以查看设置。',
    howToChange: '如需修改，请编辑此服务器的设置文件。',
    filter: '筛选设置',
    hint: '名称或值',
    name: '名称',
    value: '值',
    source: '来源',
    secret: '已隐藏',
    unset: '未设置',
    restartPending: (names) => `以下设置的新值需要重启此服务器才能生效：${names.join('、')}`,
    untilRestart: '重启前有效',
    byDefault: '默认值',
    shown: (shown, all) => `${number(shown)} / ${number(all)}`,
    noMatches: '没有匹配的设置。',
  },
)
