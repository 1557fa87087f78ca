name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # --privileged: for io_uring, which Docker blocks by default, and for the mounts of the tests.
      # ci.yml explains the other two options.
      options: --privileged --init --shm-size 2g
    defaults:
      run:
        shell: bash
    steps:
      - name: Install git
        run: apt-get update -q && apt-get install -y -q --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
      - name: The tag must name the program's version
        run: |
          version=$(sed -n 's/^#define SLIPSTREAM_VERSION_[A-Z]* \([0-9]*\)$/\1/p' include/slipstream/version.h | paste -sd .)
          [[ $GITHUB_REF_NAME == "v$version" ]] || { echo "The tag is $GITHUB_REF_NAME, but include/slipstream/version.h has $version"; exit 1; }
          grep -qx "appVersion: $version" packaging/helm/slipstream/Chart.yaml || { echo "The chart's appVersion is not $version"; exit 1; }
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/toolchain /opt/tools
      - name: Build and test the release
        run: |
          git config --global --add safe.directory "$PWD"  # another user's, seen from the container
          scripts/test --long release
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: build/dist
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: build/dist
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - name: Try the image on both processors, and push it
        run: |
          install -D -m 644 -t build/stage/slipstream/build/release/packages build/dist/*.deb
          build_image() { docker buildx build -f packaging/Dockerfile --build-context build=build/stage "$@" .; }
          for platform in linux/amd64 linux/arm64; do
            build_image --platform "$platform" --load -t slipstream
            docker run --rm --platform "$platform" slipstream --version
          done
          docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          build_image --platform linux/amd64,linux/arm64 --push -t "ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
      - name: Pack the chart with this image as its default, and push it
        run: |
          sed -i "s|^  slipstream/image: \"\"|  slipstream/image: ghcr.io/${GITHUB_REPOSITORY,,}|" packaging/helm/slipstream/Chart.yaml
          helm package packaging/helm/slipstream --destination build/dist
          (cd build/dist && sha256sum slipstream-*.tgz >> SHA256SUMS)
          helm push build/dist/slipstream-*.tgz "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      - name: Publish the files, with this version's part of the changelog
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { wanted = $2 == version; next } wanted' CHANGELOG.md |
            sed -E "s,\]\(([^:)]+)\),]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1),g" > build/notes.md
          gh release create "$GITHUB_REF_NAME" build/dist/* --verify-tag --title "Slipstream ${GITHUB_REF_NAME#v}" --notes-file build/notes.md
