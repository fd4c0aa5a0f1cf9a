namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

// Tests for changes that EF Core hasn't detected when a guard reloads.
public abstract partial class MarketTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task In_place_change_survives_guards_until_it_is_marked_as_modified(bool beforeTheLock)
    {
        var offer = await LoadAsync();
        if (beforeTheLock)
            Change();

        await RunGuardedAsync(async () =>
        {
            if (!beforeTheLock)
                Change();
            offer.Stock--;
            await GuardAsync();
            await ChangeElsewhereAsync(offer => offer.Refund = 3);
            await GuardAsync();
            _db.Update(offer);
            await _db.SaveChangesAsync();
        });

        var stored = await ReadStoredOfferAsync();
        stored.Stock.ShouldBe(99);
        stored.Refund.ShouldBe(3);
        stored.Words[^1].ShouldBe("sale");
        stored.Picture[0].ShouldBe((byte)2);

        // Details is mapped only on PostgreSQL.
        stored.Details!.Number.ShouldBe(provider == Provider.PostgreSql ? 4 : 0);

        void Change()
        {
            offer.Words.Add("sale");
            offer.Picture[0] = 2;
            offer.Details!.Number = 4;
        }
    }

    [Fact]
    public async Task Reload_preserves_the_instance_of_an_unchanged_value()
    {
        var offer = await LoadAsync();
        var words = offer.Words;

        await RunGuardedAsync(() => Task.CompletedTask);

        offer.Words.ShouldBeSameAs(words);
    }

    [Fact]
    public async Task In_place_change_is_rejected_if_another_holder_has_changed_the_value()
    {
        (await LoadAsync()).Words.Add("mine");
        await ChangeElsewhereAsync(offer => offer.Words = ["theirs"]);

        await ShouldRejectAsync(() => RunGuardedAsync(() => Task.CompletedTask), "EF has not detected: Offer.Words");
    }

    [Fact]
    public async Task Saved_value_is_reloaded_after_another_holder_changes_it()
    {
        var offer = await LoadAsync();
        offer.Words.Add("mine");
        _db.Update(offer);
        await _db.SaveChangesAsync();
        await ChangeElsewhereAsync(offer =>
        {
            offer.Words = ["theirs"];
            offer.Secret = ["theirs"];
        });

        await RunGuardedAsync(() => Task.CompletedTask);

        offer.Words.Single().ShouldBe("theirs");
        offer.Secret.Single().ShouldBe("theirs");
    }

    [Fact]
    public async Task Nested_guard_saves_a_converted_value_that_was_replaced()
    {
        await RunGuardedAsync(async () =>
        {
            (await LoadAsync()).Words = ["mine"];
            await GuardAsync();
        });

        (await ReadStoredOfferAsync()).Words.ShouldBe(["mine"]);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Attached_value_cannot_be_marked_as_modified_after_a_guard_has_replaced_it(bool beforeTheLock, bool byUpdate)
    {
        var seller = new Seller { Id = _sellerId, IsBlocked = true };
        if (beforeTheLock)
            _db.Attach(seller);

        await ShouldRejectAsync(() => RunGuardedAsync(async () =>
        {
            _db.Attach(seller);
            await GuardAsync();
            if (byUpdate)
                _db.Update(seller);
            else
                _db.Entry(seller).Property(seller => seller.IsBlocked).IsModified = true;
            await _db.SaveChangesAsync();
        }), "Seller.IsBlocked is marked as modified");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cached_entity_is_changed_starting_from_its_current_database_values(bool byUpdate)
    {
        var offer = _db.Attach(await ReadStoredOfferAsync()).Entity;
        await ChangeElsewhereAsync(offer =>
        {
            offer.Stock = 50;
            offer.Refund = 3;
        });

        await SaveGuardedAsync(() =>
        {
            offer.Stock--;
            if (byUpdate)
                _db.Update(offer);
        });

        var stored = await ReadStoredOfferAsync();
        stored.Stock.ShouldBe(49);
        stored.Refund.ShouldBe(3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_automatic_detection_a_change_is_saved_only_if_the_application_detects_it(bool detects)
    {
        _db.ChangeTracker.AutoDetectChangesEnabled = false;

        await RunGuardedAsync(async () =>
        {
            var offer = await LoadAsync();
            offer.Stock = 10;
            offer.Address!.Number = 11;
            _db.Add(new Sale());
            await _db.SaveChangesAsync();
            await ChangeElsewhereAsync(offer => offer.Refund = 3);
            await GuardAsync();
            offer.Stock.ShouldBe(10);
            offer.Refund.ShouldBe(3);
            _db.ChangeTracker.AutoDetectChangesEnabled.ShouldBeFalse();
            if (detects)
                _db.ChangeTracker.DetectChanges();
            await _db.SaveChangesAsync();
        });

        var stored = await ReadStoredOfferAsync();
        stored.Stock.ShouldBe(detects ? 10 : 100);
        stored.Address!.Number.ShouldBe(detects ? 11 : 0);
    }

    [Fact]
    public async Task Without_automatic_detection_other_entities_are_still_reloaded()
    {
        _db.ChangeTracker.AutoDetectChangesEnabled = false;
        var offer = await LoadHiddenAsync(_db);
        offer.Seller.IsBlocked = true;
        await ChangeElsewhereAsync(offer =>
        {
            offer.Stock = 7;
            offer.Address!.Number = 8;
        });

        await RunGuardedAsync(() => _db.SaveChangesAsync());

        var stored = await ReadStoredOfferAsync();
        offer.Stock.ShouldBe(7);
        offer.Address!.Number.ShouldBe(8);

        // The undetected change remains in the entity, and isn't saved.
        offer.Seller.IsBlocked.ShouldBeTrue();
        stored.Seller.IsBlocked.ShouldBeFalse();
    }

    [Fact]
    public async Task Without_automatic_detection_a_change_to_a_column_that_another_holder_has_changed_is_rejected()
    {
        _db.ChangeTracker.AutoDetectChangesEnabled = false;
        (await LoadAsync()).Stock--;
        await ChangeElsewhereAsync(offer => offer.Stock = 7);

        await ShouldRejectAsync(() => RunGuardedAsync(() => Task.CompletedTask), "EF has not detected: Offer is Modified");
    }

    [Fact]
    public async Task Nested_guard_reloads_and_saves_an_entity_with_change_notifications()
    {
        await SaveElsewhereAsync(db => db.Add(new Counter { Id = _id, Lines = { new() } }));
        var counter = await _db.Set<Counter>().Include(counter => counter.Lines).SingleAsync(counter => counter.Id == _id);
        await SaveElsewhereAsync(db =>
        {
            var other = db.Set<Counter>().Include(counter => counter.Lines).Single(counter => counter.Id == _id);
            other.Number = 5;
            other.Lines[0] = new() { Number = 9 };
        });

        await RunGuardedAsync(async () =>
        {
            counter.Number++;
            await GuardAsync();
        });

        counter.Lines.Single().Number.ShouldBe(9);
        (await _db.Set<Counter>().AsNoTracking().SingleAsync(stored => stored.Id == _id)).Number.ShouldBe(6);
    }

    [Fact]
    public Task Nested_guard_rejects_a_stale_change_to_an_entity_with_change_notifications() => ShouldRejectAsync(() => RunGuardedAsync(async () =>
    {
        await SaveElsewhereAsync(db => db.Add(new Counter { Id = _id }));
        (await _db.Set<Counter>().FindAsync(_id))!.Number++;
        await SaveElsewhereAsync(db => db.Set<Counter>().Find(_id)!.Number = 5);
        await GuardAsync();
    }), "Counter is Modified");
}
