<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast</short>
  <description>VRRP, the status page and metrics (9651), and the channel between agents (9652).</description>
  <protocol value="vrrp"/>
  <port protocol="tcp" port="9651"/>
  <port protocol="tcp" port="9652"/>
</service>
