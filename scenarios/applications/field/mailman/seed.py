"""Creates the schema, and the list news@example.org with three members."""

from mailman.app.lifecycle import create_list
from mailman.core.initialize import initialize
from mailman.database.transaction import transaction
from mailman.interfaces.domain import IDomainManager
from mailman.interfaces.usermanager import IUserManager
from zope.component import getUtility

initialize()
with transaction():
    getUtility(IDomainManager).add("example.org")
    news = create_list("news@example.org")
    news.send_welcome_message = False
    for name in ["ann", "bob", "eve"]:
        news.subscribe(getUtility(IUserManager).create_address(f"{name}@example.com"))
