namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests an entity from before the lock that has JSON columns and an optional complex property.</summary>
public abstract class NestedValueTests(Databases databases, Provider provider) : IAsyncLifetime
{
    private FencedScope<AccountDb> _scope = null!;

    private AccountDb Db => _scope.Db;

    public async ValueTask InitializeAsync()
    {
        _scope = new FencedScope<AccountDb>(await databases.NewAsync(provider));
        await _scope.CreateDatabaseAsync(Account.Create());
    }

    public async ValueTask DisposeAsync()
    {
        await _scope.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entity_that_was_changed_before_the_lock_is_saved_if_no_other_request_has_changed_it(bool usesFind)
    {
        var account = await Db.Accounts.SingleAsync();
        account.Visits++;

        await _scope.RunLockedAsync(async () =>
        {
            if (usesFind)
                await Db.Accounts.FindAsync(1);
            account.Settings.Language = "sv";
            account.Contacts[0].Phone.Number = "2";
            account.Billing = new Billing { Street = "High Street" };
            await Db.SaveChangesAsync();
        });

        var stored = _scope.Read(db => db.Accounts.Single());
        (stored.Visits, stored.Settings.Language, stored.Contacts[0].Phone.Number, stored.Billing?.Street).ShouldBe((1, "sv", "2", "High Street"));
    }

    [Fact]
    public async Task Save_is_rejected_if_it_would_overwrite_a_change_to_a_JSON_complex_property()
    {
        var account = await Db.Accounts.SingleAsync();
        await _scope.ChangeElsewhereAsync(db => db.Accounts.Single().Settings.Language = "fr");

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => _scope.RunLockedAsync(() =>
        {
            account.Settings.Language = "sv";
            return Db.SaveChangesAsync();
        }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Update_is_rejected_if_it_would_write_an_unchanged_complex_property_over_a_newer_value(bool isJson)
    {
        var account = await Db.Accounts.SingleAsync();
        if (isJson)
            await _scope.ChangeElsewhereAsync(db => db.Accounts.Single().Settings.Language = "fr");
        else
            await _scope.ChangeElsewhereAsync(db => db.Accounts.Single().Billing = new Billing { Street = "High Street" });

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => _scope.RunLockedAsync(() =>
        {
            account.Visits++;
            Db.Update(account);
            return Db.SaveChangesAsync();
        }));
    }

    [Fact]
    public async Task Update_of_an_entity_from_before_the_lock_is_saved_if_no_other_request_has_changed_it()
    {
        var account = await Db.Accounts.SingleAsync();

        await _scope.RunLockedAsync(() =>
        {
            account.Visits++;
            Db.Update(account);
            return Db.SaveChangesAsync();
        });

        _scope.Read(db => db.Accounts.Single()).Visits.ShouldBe(1);
    }

    [Fact]
    public async Task Find_reloads_complex_properties_and_leaves_nothing_to_save()
    {
        var account = await Db.Accounts.SingleAsync();
        await _scope.ChangeElsewhereAsync(db =>
        {
            var other = db.Accounts.Single();
            other.Settings.Language = "fr";
            other.Contacts.Add(new Contact());
            other.Billing = new Billing { Street = "High Street" };
        });

        await _scope.RunLockedAsync(async () =>
        {
            await Db.Accounts.FindAsync(1);
            (account.Settings.Language, account.Contacts.Count, account.Billing?.Street).ShouldBe(("fr", 2, "High Street"));
            (await Db.SaveChangesAsync()).ShouldBe(0);
        });
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Find_reloads_an_entity_after_the_context_has_saved_a_new_element_of_its_JSON_array(bool changesElement, bool isFenced)
    {
        var account = await Db.Accounts.SingleAsync();
        account.Layout.Panels.Add(new Panel { Title = "third" });
        await Db.SaveChangesAsync();
        var title = changesElement ? "changed" : "first";
        await _scope.ChangeElsewhereAsync(db =>
        {
            var other = db.Accounts.Single();
            other.Visits = 5;
            other.Layout.Panels[0].Title = title;
        });

        await _scope.RunLockedAsync(
            async () =>
            {
                (await Db.Accounts.FindAsync(1))!.Visits.ShouldBe(5);
                account.Layout.Panels[1].Title = "edited";
                await Db.SaveChangesAsync();
            },
            isFenced);

        account.Layout.Panels.Select(panel => panel.Title).ShouldBe([title, "edited", "third"]);
        _scope.Read(db => db.Accounts.Single()).Layout.Panels.Select(panel => panel.Title).ShouldBe([title, "edited", "third"]);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Find_returns_an_entity_whose_nested_JSON_object_is_null(bool wasNullWhenLoaded, bool isFenced)
    {
        if (wasNullWhenLoaded)
            await RemoveLogoAsync();
        var account = await Db.Accounts.SingleAsync();
        await RemoveLogoAsync();

        await _scope.RunLockedAsync(
            async () =>
            {
                (await Db.Accounts.FindAsync(1)).ShouldBeSameAs(account);
                account.Layout.Logo.ShouldBeNull();
                account.Layout.Panels.Select(panel => panel.Title).ShouldBe(["first", "second"]);
                Db.Accounts.Local.ShouldBe([account]);
                (await Db.SaveChangesAsync()).ShouldBe(0);
            },
            isFenced);

        Task RemoveLogoAsync() => _scope.ChangeElsewhereAsync(db => db.Accounts.Single().Layout.Logo = null);
    }

    private sealed class AccountDb(DbContextOptions<AccountDb> options) : DbContext(options)
    {
        public DbSet<Account> Accounts => Set<Account>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var accounts = modelBuilder.Entity<Account>();
            accounts.ComplexProperty(account => account.Settings, settings => settings.ToJson());
            accounts.ComplexCollection(account => account.Contacts, contacts => contacts.ToJson());
            accounts.ComplexProperty(account => account.Billing);
            accounts.OwnsOne(account => account.Layout, layout =>
            {
                layout.ToJson();
                layout.OwnsOne(owner => owner.Logo).WithOwner(logo => logo.Layout);
                layout.OwnsMany(owner => owner.Panels);
            });
        }
    }

    private sealed class Account
    {
        public int Id { get; set; }

        public int Visits { get; set; }

        public Settings Settings { get; set; } = new();

        public List<Contact> Contacts { get; set; } = [];

        public Billing? Billing { get; set; }

        public Layout Layout { get; set; } = null!;

        public static Account Create() => new()
        {
            Id = 1,
            Contacts = [new Contact()],
            Layout = new Layout { Logo = new Logo(), Panels = [new() { Title = "first" }, new() { Title = "second" }] },
        };
    }

    private sealed class Settings
    {
        public string Language { get; set; } = "en";
    }

    private sealed class Contact
    {
        public string Name { get; set; } = "Office";

        public Phone Phone { get; set; } = new();
    }

    private sealed class Phone
    {
        public string Number { get; set; } = "1";
    }

    private sealed class Billing
    {
        public required string Street { get; set; }
    }

    private sealed class Layout
    {
        public string Theme { get; set; } = "light";

        public Logo? Logo { get; set; }

        public List<Panel> Panels { get; set; } = [];
    }

    private sealed class Logo
    {
        public int Width { get; set; }

        public Layout Layout { get; set; } = null!;
    }

    private sealed class Panel
    {
        public required string Title { get; set; }
    }
}

[Tier.Unit]
public sealed class SqliteNestedValueTests(Databases databases) : NestedValueTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlNestedValueTests(Databases databases) : NestedValueTests(databases, Provider.PostgreSql);
