# docs/contributing/releasing.md describes this workflow, and what the repository's owner must set up for it.
name: Release

on:
  push:
    tags: ["v*"]
  # A manual run tests and builds the release, but publishes nothing.
  workflow_dispatch:

permissions: {}

defaults:
  run:
    shell: bash

env:
  REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
  REGISTRY: ghcr.io/${{ github.repository_owner }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  # No job needs this one, so a failure is reported but doesn't block publishing.
  environments:
    uses: ./.github/workflows/environments.yml
    permissions:
      contents: read

  # The build runs code from dependencies, so it has no permission to publish. The jobs that publish run no code from the repository.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Check that the tag matches the version in every file
        if: github.ref_type == 'tag'
        run: |
          eng/set-version.sh "$GITHUB_REF_NAME"
          git diff --exit-code
      - run: eng/release.sh artifacts/release --repository "$REPOSITORY_URL" --registry "$REGISTRY"
      - name: Build the image
        run: |
          docker build --file src/RedisLocking.Server/Dockerfile --tag redis-locking-server \
            --build-arg "REVISION=$GITHUB_SHA" --label "org.opencontainers.image.source=$REPOSITORY_URL" .
          docker save --output artifacts/image.tar redis-locking-server
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: artifacts/image.tar
          if-no-files-found: error

  # The image is published first, because the chart refers to it.
  image:
    if: github.event_name == 'push'
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: image
      - name: Push the image
        env:
          TOKEN: ${{ github.token }}
        run: |
          image=${REGISTRY,,}/redis-locking-server:${GITHUB_REF_NAME#v}
          docker load --input image.tar
          docker tag redis-locking-server "$image"
          docker login "${REGISTRY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker push "$image"

  files:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - name: Create the GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" ./* --repo "$GITHUB_REPOSITORY" --verify-tag --title "${GITHUB_REF_NAME#v}" \
            --notes "See the [changelog]($REPOSITORY_URL/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  # The owner enables each of the remaining jobs with a repository variable. They use trusted publishing, which needs no stored secret.
  nuget:
    if: vars.NUGET_USER != ''
    needs: files
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - id: login
        uses: NuGet/login@v1
        with:
          user: ${{ vars.NUGET_USER }}
      # This also pushes the symbol packages.
      - run: dotnet nuget push '*.nupkg' --source nuget.org --api-key "$API_KEY" --skip-duplicate
        env:
          API_KEY: ${{ steps.login.outputs.NUGET_API_KEY }}

  pypi:
    if: vars.PUBLISH_PYPI == 'true'
    needs: files
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      # The action uploads every file in this folder.
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1

  npm:
    if: vars.PUBLISH_NPM == 'true'
    needs: files
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      # Trusted publishing requires npm 11.5.1 or later.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm publish ./redislocking-*.tgz
