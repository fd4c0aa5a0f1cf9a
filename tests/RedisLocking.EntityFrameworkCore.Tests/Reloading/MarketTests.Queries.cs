namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

// The rows of one type are read together. The counts exclude the fence's statement, which EF Core doesn't send.
public abstract partial class MarketTests
{
    [Fact]
    public async Task Guard_reloads_a_thousand_entities_with_owned_types_and_navigations_in_a_few_queries()
    {
        await SaveElsewhereAsync(async db =>
        {
            var seller = await db.Sellers.FindAsync(_sellerId);
            var tag = new Tag();
            db.AddRange(Enumerable.Range(1, 999).Select(_ => new Offer { Seller = seller!, Address = new(), Notes = { new() }, Tags = { tag } }));
        });
        var seller = await _db.Sellers.Include(seller => seller.Offers).ThenInclude(offer => offer.Tags).SingleAsync(seller => seller.Id == _sellerId);
        await ChangeElsewhereAsync(offer =>
        {
            offer.Address!.Number = 7;
            offer.Notes.Add(new());
            offer.Tags.Add(new());
            offer.Seller.Offers.Add(new());
        });

        // Four types of entities with two queries for the links, the notes, the new note, and two navigations.
        (await CountCommandsAsync(() => RunGuardedAsync(() => Task.CompletedTask))).ShouldBe(9);

        var changed = seller.Offers.Single(offer => offer.Id == _id);
        seller.Offers.Count.ShouldBe(1001);
        changed.Address!.Number.ShouldBe(7);
        changed.Notes.Count.ShouldBe(1);
        changed.Tags.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Guard_reloads_a_thousand_composite_keys_in_two_queries_and_checks_their_changes_in_two_more()
    {
        var row = Guid.NewGuid();
        await SaveElsewhereAsync(db => db.AddRange(Enumerable.Range(1, 1000).Select(place => new Seat { Row = row, Place = place })));
        var seats = await _db.Set<Seat>().Where(seat => seat.Row == row).ToListAsync();
        await SaveElsewhereAsync(db => db.Set<Seat>().Where(seat => seat.Row == row)
            .ExecuteUpdateAsync(set => set.SetProperty(seat => seat.Number, seat => seat.Place)));
        await using var transaction = await _db.Database.BeginTransactionAsync();

        (await CountCommandsAsync(GuardAsync)).ShouldBe(2);
        seats.ShouldAllBe(seat => seat.Number == seat.Place);

        // Change every seat, while another holder changes one of them. The nested guard must find that conflict.
        foreach (var seat in seats)
            seat.Number++;
        await SaveElsewhereAsync(db => db.Set<Seat>().Find(row, 1000)!.Number = 0);
        (await CountCommandsAsync(() => ShouldRejectAsync(GuardAsync, "Seat is Modified"))).ShouldBe(2);
    }

    [Theory]
    [Extended]
    [InlineData(true, 899)]
    [InlineData(false, 1199)]
    public async Task Nested_guards_need_at_most_twice_the_queries_of_an_unfenced_handler(bool eachSaves, int maxQueries)
    {
        var sellers = Enumerable.Range(1, 300).Select(_ => new Seller()).ToList();
        await SaveElsewhereAsync(db => db.AddRange(sellers));

        var count = await CountCommandsAsync(() => RunGuardedAsync(async () =>
        {
            foreach (var seller in sellers)
            {
                await GuardAsync();
                (await _db.Sellers.FindAsync(seller.Id))!.IsBlocked = true;
                if (eachSaves || seller == sellers[^1])
                    await _db.SaveChangesAsync();
            }
        }));

        count.ShouldBeLessThanOrEqualTo(maxQueries);
    }

    [Fact]
    public async Task Guard_reloads_every_kind_of_key_in_one_query()
    {
        await ShouldReloadTogetherAsync(new OrderId(Guid.NewGuid()), new OrderId(Guid.NewGuid()));
        await ShouldReloadTogetherAsync<byte[]>([1], [1, 2]);
        await ShouldReloadTogetherAsync(DayOfWeek.Monday, DayOfWeek.Friday);
        await ShouldReloadTogetherAsync("one", "it's two");
    }

    [Fact]
    public async Task Entity_whose_key_differs_only_in_case_is_not_treated_as_deleted()
    {
        if (provider == Provider.PostgreSql)
            return; // Its default collation is case-sensitive.

        await SaveElsewhereAsync(db => db.AddRange(new Keyed<string> { Id = "left", Number = 1 }, new Keyed<string> { Id = "right", Number = 2 }));
        Keyed<string>[] rows = [new() { Id = "LEFT" }, new() { Id = "RIGHT" }];
        _db.AttachRange(rows);

        await RunGuardedAsync(() => Task.CompletedTask);

        rows.Select(row => row.Number).ShouldBe([1, 2]);
    }

    private async Task ShouldReloadTogetherAsync<TKey>(params TKey[] keys)
    {
        var rows = keys.Select(key => new Keyed<TKey> { Id = key }).ToList();
        _db.ChangeTracker.Clear();
        _db.AddRange(rows);
        await _db.SaveChangesAsync();
        await SaveElsewhereAsync(db => db.UpdateRange(keys.Select(key => new Keyed<TKey> { Id = key, Number = 7 })));

        (await CountCommandsAsync(() => RunGuardedAsync(() => Task.CompletedTask))).ShouldBe(1);

        rows.ShouldAllBe(row => row.Number == 7);
    }

    private async Task<int> CountCommandsAsync(Func<Task> act)
    {
        _commands.Count = 0;
        await act();
        return _commands.Count;
    }
}
