"""Signing in and out, and what each kind of user is offered."""

import pytest
from nodes import HELPER_PORT, OWN_PORT, length, running
from oidc_provider import PUBLIC_CLIENT, OidcProvider
from playwright.sync_api import expect
from shop import ALL
from ui import Ui, button
from warren_cluster import HTTP_OFFSET


def add_user(api, name, tags, permission=ALL):
    api.do("PUT", f"users/{name}",
           {"password": "secret", "tags": tags, "permissions": {"shop": permission}})


def test_a_link_opens_after_the_right_password_until_the_user_signs_out(visitor):
    visitor.page.goto(f"{visitor.url}#/queues/shop/orders")
    visitor.enter_password("maria", "wrong")
    expect(visitor.main.get_by_role("alert")).to_contain_text("Check the username and password")
    visitor.check_accessibility()
    visitor.enter_password("checkout", "secret")
    expect(visitor.main.get_by_role("alert")).to_contain_text("no management tag")
    visitor.enter_password("maria", "secret")
    expect(visitor.page).to_have_title("orders · Warren")
    [cookie] = visitor.page.context.cookies()
    assert (cookie["httpOnly"], cookie["sameSite"]) == (True, "Strict")
    button(visitor.body, "Sign out").click()
    expect(button(visitor.main, "Sign in")).to_be_visible()
    visitor.page.reload()
    expect(button(visitor.main, "Sign in")).to_be_visible()


def test_the_next_user_sees_nothing_of_the_last(visitor):
    visitor.sign_in().open("/queues")
    visitor.main.get_by_label("Show virtual host").select_option("shop")
    visitor.page.route("**/api/queues/**", lambda route: route.abort())
    button(visitor.main, "CSV").click()
    expect(visitor.page.locator(".toast")).to_contain_text("did not answer")
    button(visitor.body, "Sign out").click()
    visitor.enter_password("maria", "secret")
    expect(visitor.page).to_have_url(f"{visitor.url}#/")
    visitor.page.get_by_role("navigation", name="Main").get_by_role("link", name="Queues").click()
    expect(visitor.main.get_by_label("Show virtual host")).to_have_value("")
    expect(visitor.page.locator(".toast")).to_have_count(0)


def test_the_warning_of_a_successful_request_is_shown(visitor):
    def add_warning(route):
        response = route.fetch()
        route.fulfill(response=response, headers=response.headers | {"Warren-Warning": "Take care"})

    visitor.sign_in().open("/queues")
    visitor.main.get_by_label("Show virtual host").select_option("shop")
    visitor.page.route("**/api/queues/**", add_warning, times=1)
    button(visitor.main, "CSV").click()
    toast = visitor.page.locator('.toast[data-tone="warning"]')
    expect(toast).to_contain_text("Take care")

    # The same warning of a repeated read stays dismissed.
    button(toast, "Dismiss").click()
    visitor.page.route("**/api/queues/**", add_warning, times=1)
    with visitor.page.expect_download():
        button(visitor.main, "CSV").click()
    expect(toast).to_have_count(0)


@pytest.mark.parametrize(("tag", "pages", "actions"), [
    ("management", set(), set()),
    ("policymaker", {"Shovels", "Federation"}, {"Add policy", "Add upstream"}),
    ("monitoring", {"Cluster", "Shovels", "Federation", "Archive"}, set()),
    ("administrator", {"Cluster", "Shovels", "Federation", "Users", "Definitions", "Archive"},
     {"Add policy", "Add operator policy", "Add shovel", "Add virtual host", "Set user limit",
      "Add upstream", "Drain", "Start archive"})])
def test_a_tag_is_offered_only_what_it_allows(visitor, api, tag, pages, actions):
    add_user(api, tag, tag)
    visitor.sign_in(tag, "secret")
    links = visitor.page.get_by_role("navigation", name="Main").get_by_role("link")
    assert set(links.all_inner_texts()) & {"Cluster", "Shovels", "Federation", "Users",
                                           "Definitions", "Archive"} == pages
    offered = set()
    for view in links.evaluate_all("links => links.map(link => link.hash)"):
        visitor.open(view)
        expect(visitor.main.get_by_role("alert")).to_have_text([])
        offered |= set(visitor.main.locator(".button").all_inner_texts())
    assert actions == offered & {"Add policy", "Add operator policy", "Add shovel", "Add upstream",
                                 "Add virtual host", "Set user limit", "Drain", "Start archive"}
    visitor.open("/users")
    expect(visitor.main).to_contain_text("grafana" if "Users" in pages else "No access")


def test_permissions_decide_the_actions_and_an_ended_session_is_noticed(visitor, api):
    add_user(api, "reader", "management", {"configure": "", "write": "^amq", "read": "^orders$"})
    visitor.sign_in("reader", "secret")
    actions = visitor.main.locator(".page-header button")
    for view, offered in {
            "/queues": [], "/queues/shop/emails": ["Publish message"],
            "/queues/shop/orders": ["Publish message", "Get messages", "Move messages", "Purge"],
    }.items():
        visitor.open(view)
        expect(actions).to_have_text(offered)
    api.do("DELETE", "users/reader")
    expect(visitor.main).to_contain_text("Your session has ended")


def test_an_ended_session_does_not_return_with_the_old_password(visitor, api):
    add_user(api, "leaked", "management")
    user = api.get("users/leaked")
    visitor.sign_in("leaked", "secret").open("/queues")
    api.do("PUT", "users/leaked", user | {"password_hash": ""})
    api.do("PUT", "users/leaked", user)
    expect(visitor.main).to_contain_text("Your session has ended")
    visitor.page.reload()
    expect(button(visitor.main, "Sign in")).to_be_visible()
    visitor.enter_password("leaked", "secret")
    expect(button(visitor.body, "Sign out")).to_be_visible()


def test_a_monitor_sees_the_clients_of_a_vhost_but_not_its_contents(visitor):
    visitor.sign_in("grafana", "secret")
    vhosts = visitor.main.get_by_label("Show virtual host")
    for view in ("/queues", "/exchanges", "/policies", "/shovels", "/federation"):
        visitor.open(view)
        expect(visitor.main).not_to_contain_text("shop")
    for view in ("/vhosts/shop", "/limits"):
        visitor.open(view)
        expect(visitor.main).to_contain_text("shop")
        expect(visitor.main.get_by_role("alert")).to_have_text([])
    visitor.open("/connections")
    vhosts.select_option("shop")
    expect(visitor.row("checkout-api")).to_have_count(1)
    vhosts.select_option("/")
    expect(visitor.row("checkout-api")).to_have_count(0)
    visitor.open("/consumers")
    expect(visitor.main).to_contain_text("orders")
    expect(visitor.main.get_by_role("link", name="orders", exact=True)).to_have_count(0)
    visitor.open("/queues/shop/orders")
    expect(visitor.main).to_contain_text("not authorised to access virtual host")


def test_oauth_with_pkce_below_a_path_prefix(browser):
    address = f"127.0.0.1:{OWN_PORT + HTTP_OFFSET}/mq"
    uris = [f"http://{address}/", f"http://{address}/js/oidc-oauth/login-callback.html"]
    with OidcProvider(HELPER_PORT, redirect_uris=uris) as provider:
        settings = provider.settings() | {
            "management.path_prefix": "/mq", "management.oauth_enabled": "true",
            "management.oauth_client_id": PUBLIC_CLIENT}
        with running(1, settings=map("=".join, settings.items())) as node, \
                Ui(browser, address) as ui, node.connect(1, heartbeat=0) as connection:
            ui.page.clock.install()
            ui.page.goto(f"{ui.url}?code=1&state=unknown#/queues")
            expect(ui.main).to_contain_text("was not started in this tab")
            ui.open("/queues")
            with ui.page.expect_request(lambda request: "challenge_method=S256" in request.url):
                button(ui.main, "Use single sign-on").click()
            ui.page.fill("[name=login]", "olivia")
            ui.page.fill("[name=password]", "secret")
            button(ui.body, "Sign in").click()
            expect(ui.page).to_have_url(f"{ui.url}#/queues")
            expect(ui.body).to_contain_text("olivia")

            with ui.page.expect_response(lambda response: response.request.method == "POST"
                                         and response.url == f"{ui.url}api/session") as renewal:
                ui.page.clock.fast_forward("09:00")
            assert renewal.value.ok
            ui.act("Add queue", {"Name": "by-token"})
            expect(ui.names()).to_have_text(["by-token"])
            assert length(connection.channel(), "by-token") == 0

            button(ui.body, "Sign out").click()
            ui.page.click("[name=logout]")
            button(ui.main, "Use single sign-on").click()
            expect(ui.page.locator("[name=login]")).to_be_visible()
