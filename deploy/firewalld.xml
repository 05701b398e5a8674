<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Holdfast</short>
  <description>Holdfast is a high-availability agent for Docker Swarm. This service allows VRRP advertisements, the status page and metrics (9651/tcp), and communication between agents (9652/tcp). Enable it only in a zone or a rich rule that is restricted to your own network.</description>
  <protocol value="vrrp"/>
  <port protocol="tcp" port="9651"/>
  <port protocol="tcp" port="9652"/>
</service>
