import tseslint from 'typescript-eslint';

export default tseslint.config(
  {
    ignores: [
      'node_modules/',
      'reports/',
      'coverage/',
      'dist/',
      'test/fixtures/released/',
      '.dependency-cruiser.cjs',
    ],
  },
  ...tseslint.configs.strictTypeChecked,
  {
    languageOptions: {
      parserOptions: {
        project: ['tsconfig.source.json', 'harness/report/page/tsconfig.json'],
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      'max-lines': ['error', { max: 300, skipBlankLines: true, skipComments: true }],
      'max-lines-per-function': ['error', { max: 60, skipBlankLines: true, skipComments: true }],
      eqeqeq: 'error',
      'prefer-const': 'error',
      'preserve-caught-error': 'error',
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      // The models of @kubernetes/client-node are classes without behaviour, and its calls take literals.
      '@typescript-eslint/no-unsafe-class-instance-assignment': 'off',
      // holdfast declares no enums, and this is the slowest rule.
      '@typescript-eslint/no-unsafe-enum-assignment': 'off',
      // State lives on the hosts and in values handed on, never in a module.
      'no-restricted-syntax': [
        'error',
        { selector: 'Program > VariableDeclaration[kind="let"]', message: 'No module-level mutable state.' },
        { selector: 'Program > VariableDeclaration[kind="var"]', message: 'No module-level mutable state.' },
      ],
    },
  },
  {
    files: ['**/*.test.ts', 'test/night/clusters/*-tests.ts'],
    rules: { 'max-lines-per-function': 'off' },
  },
  {
    // Only the source is checked with types, as in tsconfig.source.json.
    files: ['**/*.test.ts', '*.ts', '{bench,test}/**/*.ts'],
    extends: [tseslint.configs.disableTypeChecked],
  },
  {
    files: ['**/*.mjs', '**/*.js'],
    extends: [tseslint.configs.disableTypeChecked],
    rules: { '@typescript-eslint/explicit-module-boundary-types': 'off' },
  },
);
