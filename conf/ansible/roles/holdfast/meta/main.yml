galaxy_info:
  role_name: holdfast
  author: The Holdfast project
  description: Install, form, configure and upgrade a Holdfast cluster
  license: Apache-2.0
  min_ansible_version: "2.14"
