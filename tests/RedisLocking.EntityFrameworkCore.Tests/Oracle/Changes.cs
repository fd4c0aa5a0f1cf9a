namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Defines the operations that modify tracked entities.</summary>
internal static class Changes
{
    // Database servers round this time to microseconds.
    private static readonly DateTime Now = new DateTime(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddTicks(1_234_567);

    public static Operation Buy { get; } = OfItem("item#.Stock--", (_, item) => item.Stock--);

    public static Operation TagInPlace { get; } = OfItem("item#.Tags.Add(\"more\")", (_, item) => item.Tags.Add("more"));

    public static Operation Update { get; } = OfItem("db.Update(item#)", (db, item) => db.Update(item));

    public static Operation MarkStock { get; } =
        OfItem("db.Entry(item#).Property(Stock).IsModified = true", (db, item) => db.Entry(item).Property(nameof(Item.Stock)).IsModified = true);

    public static Operation Attach { get; } = OfContext(
        "item# = db.Attach(new Item { Id = #, Stock = 50 })",
        call => call.Request.Variables[call.Number] = call.Db.Attach(NewItem(call.Db, call.Number)).Entity);

    public static Operation AddNew { get; } = OfContext("db.Add(new Item { Id = 1# })", call => call.Db.Add(NewItem(call.Db, 10 + call.Number)));

    public static Operation AddDuplicate { get; } = OfContext("db.Add(new Item { Id = 9 /* exists */ })", call => call.Db.Add(NewItem(call.Db, 9)));

    public static Operation Clear { get; } = OfContext("db.ChangeTracker.Clear(); item1 = item2 = item3 = null", call => call.Request.Clear());

    public static Operation[] All { get; } =
    [
        Buy,
        TagInPlace,
        Update,
        MarkStock,
        Attach,
        Clear,
        OfItem("item#.Tags = [\"other\"]", (_, item) => item.Tags = ["other"]),
        OfItem("item#.Box.Width++", (_, item) => item.Box.Width++),
        OfItem("item#.Label = new Label(item#.Label?.Text + \"x\")", (db, item) => item.Label = db.New<Label>(label => label.Text = item.Label?.Text + "x")),
        OfItem("item#.DeletedAt = item#.DeletedAt is null ? now : null", (_, item) => item.DeletedAt = item.DeletedAt is null ? Now : null),
        OfItem("db.Remove(item#)", (db, item) => db.Remove(item)),
        OfItem("db.Entry(item#).State = Detached", (db, item) => db.Entry(item).State = EntityState.Detached),
        OfItem("db.Add(new Sale { ItemId = #, Amount = item#.Stock })", (db, item) =>
            db.Add(db.New<Sale>(sale => (sale.ItemId, sale.Amount) = (item.Id, item.Stock)))),
        AddNew,
        OfContext("db.ChangeTracker.DetectChanges()", call => call.Db.ChangeTracker.DetectChanges()),
    ];

    private static Item NewItem(OracleDb db, int id) =>
        db.New<Item>(item => (item.Id, item.Stock, item.SellerId, item.Box) = (id, 50, 1, db.New<Box>(box => box.Width = 1)));

    private static Operation OfItem(string code, Action<OracleDb, Item> change) => new(code, async call =>
    {
        if (await call.ItemAsync() is not { } item)
            return "no item";

        change(call.Db, item);
        return null;
    });

    private static Operation OfContext(string code, Action<Call> change) => Operation.Statement(code, call =>
    {
        change(call);
        return Task.CompletedTask;
    });
}
