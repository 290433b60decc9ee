<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast</short>
  <description>Traffic between the nodes of a Holdfast cluster: heartbeats and gossip (5405), the resource manager (5420), fencing (5421), process groups (5422), and remote start and stop (5429).</description>
  <port protocol="udp" port="5405"/>
  <port protocol="tcp" port="5405"/>
  <port protocol="tcp" port="5420"/>
  <port protocol="tcp" port="5421"/>
  <port protocol="tcp" port="5422"/>
  <port protocol="tcp" port="5429"/>
</service>
