# SPDX-License-Identifier: BSD-2-Clause
"""A BitTorrent client on libtorrent-rasterbar, for swarm.py. Runs with the python3 of the Debian
that has the library.

    torrent_session.py ADDRESS:PORT FOLDER TORRENT

It shares the torrent's file in FOLDER, or gets it there. It announces by itself as any client, and
also when a line comes in: "announce" or "scrape". What happens is printed as lines of JSON.
"""
import json
import sys
import threading

import libtorrent


def tell(what, **fields):
    print(json.dumps({"what": what, **fields}), flush=True)


def follow_orders(torrent):
    for line in sys.stdin:
        if line == "announce\n":
            torrent.force_reannounce(0, -1, libtorrent.reannounce_flags_t.ignore_min_interval)
        elif line == "scrape\n":
            torrent.scrape_tracker()


def report(alert):
    if isinstance(alert, libtorrent.tracker_reply_alert):
        tell("answer", url=alert.tracker_url(), peers=alert.num_peers)
    elif isinstance(alert, libtorrent.tracker_error_alert):
        tell("error", url=alert.tracker_url(), text=alert.message())
    elif isinstance(alert, libtorrent.scrape_reply_alert):
        tell("scrape", leechers=alert.incomplete, seeders=alert.complete)
    elif isinstance(alert, libtorrent.torrent_finished_alert):
        tell("finished")
    elif isinstance(alert, (libtorrent.peer_connect_alert, libtorrent.peer_disconnected_alert)):
        tell("peer", text=alert.message())


def main():
    own, folder, path = sys.argv[1:]
    session = libtorrent.session({
        "listen_interfaces": own,
        "enable_dht": False, "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
        "enable_outgoing_utp": False, "enable_incoming_utp": False,
        "alert_mask": libtorrent.alert.category_t.all_categories,
        # A server that does not answer is given up soon, so that the test is short.
        "tracker_completion_timeout": 4, "tracker_receive_timeout": 3,
        # A peer that it could not connect to is tried again soon, and often.
        "min_reconnect_time": 2, "max_failcount": 30,
    })
    torrent = session.add_torrent({
        "ti": libtorrent.torrent_info(path), "save_path": folder,
        "flags": libtorrent.torrent_flags.disable_pex | libtorrent.torrent_flags.disable_dht
                 | libtorrent.torrent_flags.disable_lsd,
    })
    threading.Thread(target=follow_orders, args=(torrent,), daemon=True).start()
    while True:
        session.wait_for_alert(1000)
        for alert in session.pop_alerts():
            report(alert)


main()
