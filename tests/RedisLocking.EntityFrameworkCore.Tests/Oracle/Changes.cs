namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Defines the operations that modify tracked entities.</summary>
internal static class Changes
{
    /// <summary>The value that <see cref="AddNew"/> adds to the step's number to get an unused ID.</summary>
    public const int NewItemIdOffset = 10;

    private const int ExistingItemId = 9;

    // PostgreSQL and MySQL store this time with only microsecond precision.
    private static readonly DateTime Now = new DateTime(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddTicks(1_234_567);

    public static Operation Buy { get; } = OnItem("item#.Stock--", (_, item) => item.Stock--);

    public static Operation TagInPlace { get; } = OnItem("item#.Tags.Add(\"more\")", (_, item) => item.Tags.Add("more"));

    public static Operation Update { get; } = OnItem("db.Update(item#)", (db, item) => db.Update(item));

    public static Operation MarkStock { get; } =
        OnItem("db.Entry(item#).Property(Stock).IsModified = true", (db, item) => db.Entry(item).Property(nameof(Item.Stock)).IsModified = true);

    public static Operation Attach { get; } = OnContext(
        "item# = db.Attach(new Item { Id = #, Stock = 50 })",
        call => call.Request.Variables[call.Number] = call.Db.Attach(NewItem(call.Db, call.Number)).Entity);

    public static Operation AddNew { get; } = OnContext("db.Add(new Item { Id = 1# })", call => call.Db.Add(NewItem(call.Db, NewItemIdOffset + call.Number)));

    public static Operation AddDuplicate { get; } =
        OnContext("db.Add(new Item { Id = 9 /* exists */ })", call => call.Db.Add(NewItem(call.Db, ExistingItemId)));

    public static Operation Clear { get; } = OnContext("db.ChangeTracker.Clear(); item1 = item2 = item3 = null", call => call.Request.Clear());

    public static Operation[] All { get; } =
    [
        Buy,
        TagInPlace,
        Update,
        MarkStock,
        Attach,
        Clear,
        OnItem("item#.Tags = [\"other\"]", (_, item) => item.Tags = ["other"]),
        OnItem("item#.Box.Width++", (_, item) => item.Box.Width++),
        OnItem(
            "item#.Label = new Label(item#.Label?.Text + \"x\")",
            (db, item) => item.Label = db.CreateEntity<Label>(label => label.Text = item.Label?.Text + "x")),
        OnItem("item#.DeletedAt = item#.DeletedAt is null ? now : null", (_, item) => item.DeletedAt = item.DeletedAt is null ? Now : null),
        OnItem("db.Remove(item#)", (db, item) => db.Remove(item)),
        OnItem("db.Entry(item#).State = Detached", (db, item) => db.Entry(item).State = EntityState.Detached),
        OnItem("db.Add(new Sale { ItemId = #, Amount = item#.Stock })", (db, item) => db.Add(NewSale(db, item))),
        AddNew,
        OnContext("db.ChangeTracker.DetectChanges()", call => call.Db.ChangeTracker.DetectChanges()),
    ];

    private static Item NewItem(OracleDb db, int id) => db.CreateEntity<Item>(item =>
    {
        item.Id = id;
        item.Stock = 50;
        item.SellerId = 1;
        item.Box = db.CreateEntity<Box>(box => box.Width = 1);
    });

    private static Sale NewSale(OracleDb db, Item item) => db.CreateEntity<Sale>(sale =>
    {
        sale.ItemId = item.Id;
        sale.Amount = item.Stock;
    });

    private static Operation OnItem(string code, Action<OracleDb, Item> change) => new(code, async call =>
    {
        var item = await call.GetOrLoadItemAsync();
        if (item is null)
            return "no item";

        change(call.Db, item);
        return null;
    });

    private static Operation OnContext(string code, Action<Call> change) => Operation.Statement(code, call =>
    {
        change(call);
        return Task.CompletedTask;
    });
}
