name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    # The packages contain this system's libatomic.
    container: debian:12
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git ca-certificates libatomic1 npm rpm
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - name: Check that the tag names the version in package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: src/packaging/packages.sh
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: packages
          compression-level: 0

  # A separate job, so that no dependency of the build runs with permission to write.
  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - run: sha256sum --check SHA256SUMS
      - uses: actions/attest-build-provenance@v2
        with:
          subject-path: '*'
      - id: sbom
        run: echo "path=cairn-${GITHUB_REF_NAME#v}.cdx.json" >>"$GITHUB_OUTPUT"
      - uses: actions/attest-sbom@v2
        with:
          subject-path: |
            cairn*.deb
            cairn*.rpm
            cairn*gz
          sbom-path: ${{ steps.sbom.outputs.path }}
      - name: Attach the files to the tag's release
        run: |
          tag=$GITHUB_REF_NAME
          source="$GITHUB_SERVER_URL/$GH_REPO/blob/$tag"
          if gh release view "$tag" >/dev/null 2>&1; then
            gh release upload "$tag" --clobber ./*
          else
            gh release create "$tag" --verify-tag --title "Cairn ${tag#v}" \
              --notes "See the [changelog]($source/CHANGELOG.md) and [how to install]($source/docs/install/packages.md)." ./*
          fi
