# SPDX-License-Identifier: BSD-2-Clause
# The folders are configure's.
dist_bashcompletion_DATA = completions/dht
dist_zshcompletion_DATA = completions/_dht
dist_fishcompletion_DATA = completions/dht.fish

if SERVER
# A shell finds a script by the name of the program, so dhtctl gets copies.
install-data-hook:
	$(INSTALL_DATA) $(srcdir)/completions/dht "$(DESTDIR)$(bashcompletiondir)/dhtctl"
	$(INSTALL_DATA) $(srcdir)/completions/_dht "$(DESTDIR)$(zshcompletiondir)/_dhtctl"
	$(INSTALL_DATA) $(srcdir)/completions/dht.fish "$(DESTDIR)$(fishcompletiondir)/dhtctl.fish"
uninstall-hook:
	rm -f "$(DESTDIR)$(bashcompletiondir)/dhtctl" "$(DESTDIR)$(zshcompletiondir)/_dhtctl" \
		"$(DESTDIR)$(fishcompletiondir)/dhtctl.fish"
endif
