<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast remote node</short>
  <description>Connections from the nodes of a Holdfast cluster to holdfast-remote on a remote or guest node.</description>
  <port protocol="tcp" port="3121"/>
</service>
