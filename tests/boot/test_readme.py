# SPDX-License-Identifier: BSD-2-Clause
"""README.md's steps, which readme.py types, with packages that are installed from their files.

DHT_DEBS is the folder of the .deb files.
"""
import days
import readme


class Readme(readme.Steps):
    pass


if __name__ == "__main__":
    days.main()
