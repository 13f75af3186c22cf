# SPDX-License-Identifier: BSD-2-Clause
# The pages, and for each further name of a page a file that leads to it.
dist_man_MANS = \
	man/dht-client.ini.5 \
	man/dht-metrics.7 \
	man/dht-protocol.7 \
	man/dht-python.7 \
	man/dht.1 \
	man/dht_get.3 \
	man/dht_hash_parse.3 \
	man/dht_keep_open.3 \
	man/dht_open.3 \
	man/dht_ping.3 \
	man/dht_process.3 \
	man/dht_put.3 \
	man/dht_strerror.3 \
	man/dht_want.3 \
	man/libdht.3
if SERVER
dist_man_MANS += \
	man/dht-control.7 \
	man/dht-storage.7 \
	man/dht-tracker.7 \
	man/dht.conf.5 \
	man/dhtctl.8 \
	man/dhtd.8
endif
if SHARE
dist_man_MANS += \
	man/dht-share-http.7 \
	man/dht-share.1 \
	man/dht-share.conf.5
endif

man_get_links = man/links/dht_answers_free.3 man/links/dht_sample.3
man_hash_links = \
	man/links/dht_hash_fd.3 \
	man/links/dht_hash_format.3 \
	man/links/dht_hash_parse_all.3 \
	man/links/dht_ip_parse.3 \
	man/links/dht_provider_format.3
man_keep_links = \
	man/links/dht_keep_add.3 \
	man/links/dht_keep_clear.3 \
	man/links/dht_keep_close.3 \
	man/links/dht_keep_has.3 \
	man/links/dht_keep_remove.3 \
	man/links/dht_keep_set_callback.3 \
	man/links/dht_keep_spread.3 \
	man/links/dht_keep_state.3
man_open_links = \
	man/links/dht_add_servers.3 \
	man/links/dht_close.3 \
	man/links/dht_last_trip.3 \
	man/links/dht_look_up_again.3 \
	man/links/dht_open_configured.3 \
	man/links/dht_set_learning.3 \
	man/links/dht_set_progress.3 \
	man/links/dht_version.3
man_ping_links = \
	man/links/dht_exit.3 \
	man/links/dht_servers.3
man_process_links = \
	man/links/dht_cancel.3 \
	man/links/dht_fd.3 \
	man/links/dht_granted_ttl_s.3 \
	man/links/dht_start_drop.3 \
	man/links/dht_start_get.3 \
	man/links/dht_start_put.3 \
	man/links/dht_start_sample.3 \
	man/links/dht_start_watch.3 \
	man/links/dht_timeout_ms.3
man_put_links = man/links/dht_drop.3 man/links/dht_last_refusal.3 man/links/dht_own_ip.3

nodist_man_MANS = $(man_get_links) $(man_hash_links) $(man_keep_links) $(man_open_links) \
	$(man_ping_links) $(man_process_links) $(man_put_links) man/links/dht-client.1
if SERVER
nodist_man_MANS += man/links/dht-server.8
endif
CLEANFILES += $(nodist_man_MANS)

# The guides are written in Markdown, and their pages are generated. Each is PAGE=GUIDE.
guides = \
	dht-cluster=cluster \
	dht-container=containers \
	dht-security=security \
	dht-server-tutorial=server-tutorial \
	dht-share-applications=applications \
	dht-share-channels=channels \
	dht-share-recipes=recipes \
	dht-share-rollouts=rollouts \
	dht-troubleshooting=troubleshooting \
	dht-tutorial=tutorial
if HAVE_LOWDOWN
nodist_man_MANS += man/guides/dht-security.7 man/guides/dht-troubleshooting.7
nodist_man_MANS += man/guides/dht-cluster.7 man/guides/dht-container.7
if SERVER
nodist_man_MANS += man/guides/dht-server-tutorial.7
endif
if SHARE
nodist_man_MANS += man/guides/dht-share-applications.7
nodist_man_MANS += man/guides/dht-share-channels.7 man/guides/dht-share-recipes.7 \
	man/guides/dht-share-rollouts.7 man/guides/dht-tutorial.7
endif
endif

from_guide = $(top_srcdir)/man/from-guide
man_guide = $(AM_V_GEN)$(MKDIR_P) man/guides && \
	LOWDOWN='$(LOWDOWN)' $(SHELL) $(from_guide) '$<' $(guides) >'$@.new' && mv '$@.new' '$@'
man/guides/dht-cluster.7: doc/cluster.md $(from_guide)
	$(man_guide)
man/guides/dht-container.7: doc/containers.md $(from_guide)
	$(man_guide)
man/guides/dht-security.7: doc/security.md $(from_guide)
	$(man_guide)
man/guides/dht-server-tutorial.7: doc/server-tutorial.md $(from_guide)
	$(man_guide)
man/guides/dht-share-applications.7: doc/applications.md $(from_guide)
	$(man_guide)
man/guides/dht-share-channels.7: doc/channels.md $(from_guide)
	$(man_guide)
man/guides/dht-share-recipes.7: doc/recipes.md $(from_guide)
	$(man_guide)
man/guides/dht-share-rollouts.7: doc/rollouts.md $(from_guide)
	$(man_guide)
man/guides/dht-troubleshooting.7: doc/troubleshooting.md $(from_guide)
	$(man_guide)
man/guides/dht-tutorial.7: doc/tutorial.md $(from_guide)
	$(man_guide)

man_link = $(AM_V_GEN)$(MKDIR_P) man/links && \
	basename '$<' | sed 's|.*\(.\)$$|.so man\1/&|' >'$@'
man/links/dht-client.1: man/dht.1
	$(man_link)
man/links/dht-server.8: man/dhtd.8
	$(man_link)
$(man_get_links): man/dht_get.3
	$(man_link)
$(man_hash_links): man/dht_hash_parse.3
	$(man_link)
$(man_keep_links): man/dht_keep_open.3
	$(man_link)
$(man_open_links): man/dht_open.3
	$(man_link)
$(man_ping_links): man/dht_ping.3
	$(man_link)
$(man_process_links): man/dht_process.3
	$(man_link)
$(man_put_links): man/dht_put.3
	$(man_link)

# The manual as a web site, in html/. DHT_SOURCE_URL may name the source on a forge.
html-local:
	$(AM_V_GEN)LOWDOWN='$(LOWDOWN)' python3 -B $(top_srcdir)/man/make_site.py html $(VERSION)
# Another tool may have made a folder of that name.
clean-local:
	test ! -e html/site.css || rm -rf html

EXTRA_DIST += man/from-guide man/make_site.py man/site.css man/update.py \
	man/website/__init__.py \
	man/website/blocks.py \
	man/website/download.py \
	man/website/entries.py \
	man/website/markup.py \
	man/website/mentions.py \
	man/website/news.py

if WHOLE
# Writes the files in etc, and the lists of settings in the manual, from the tables of settings.
noinst_PROGRAMS += mkconf
mkconf_SOURCES = man/mkconf.c
mkconf_LDADD = libshare.a $(daemon_ldadd)
endif
