using CsCheck;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Generates the handler for a seed. Most changes are saved and most failures are caught, so that most handlers run to completion.</summary>
/// <remarks>In each <c>Gen.Frequency</c> pair, the first element is the weight of the second.</remarks>
internal sealed class HandlerGenerator
{
    private static readonly Gen<Step[]> Nothing = Gen.Const<Step[]>([]);

    // The distribution is skewed so that steps often use the same item.
    private static readonly Gen<int> Items = Gen.Frequency((6, 1), (2, 2), (2, 3));

    private static readonly Gen<Step[]> Save = SingleStep(Writes.Save);
    private static readonly Gen<Step[]> Change = Gen.Frequency((1, SingleStep(Changes.Buy)), (4, SingleStep(Changes.All)));

    // There is one roll for each setting other than None.
    private static readonly Gen<Settings> AnySettings = Gen.Int[0, 4].Array[Enum.GetValues<Settings>().Length - 1].Select(ToSettings);

    private readonly Gen<Operation> _transactions;
    private readonly Gen<Handler> _handlers;

    public HandlerGenerator(bool hasScopes)
    {
        _transactions = Gen.Frequency(
            (2, Gen.Const(Blocks.Commit)),
            (6, Gen.OneOf(Blocks.Transactions)),
            (hasScopes ? 2 : 0, Gen.Const(Blocks.CompletedScope)),
            (hasScopes ? 1 : 0, Gen.Const(Blocks.AbandonedScope)));

        var locked = Block(Gen.Const(Blocks.Lock), Gen.Const(1), Body(depth: 2, min: 1, max: 5));
        var request = Sequence(
            Maybe(UnlockedSteps()),
            Gen.Frequency((3, locked), (1, Caught(locked)), (1, Sequence(locked, Lock(depth: 1)))),
            Maybe(UnlockedSteps()));
        var inTransaction = Sequence(Maybe(UnlockedSteps()), Block(_transactions, Items, request), Maybe(UnlockedSteps()));
        _handlers = Gen.Select(Gen.Enum<Mapping>(), AnySettings, Gen.Frequency((3, request), (1, inTransaction)), (mapping, settings, steps) =>
            new Handler(mapping, settings, steps));
    }

    public Handler Generate(int seed) => _handlers.Generate(SeededRandom.Create(stream: 1, seed), null, out _);

    // A roll of zero enables the setting with the same bit index, so each is enabled with a probability of one in five.
    private static Settings ToSettings(int[] rolls)
    {
        var settings = Settings.None;
        for (var bit = 0; bit < rolls.Length; bit++)
        {
            if (rolls[bit] == 0)
                settings |= (Settings)(1 << bit);
        }

        return settings;
    }

    private static Gen<Step[]> UnlockedSteps() => Gen.Frequency(
        (3, SingleStep(Reads.Load)),
        (2, SingleStep(Reads.All)),
        (1, SingleStep(Changes.Attach)),
        (1, Change),
        (2, Sequence(Change, Save)),
        (1, Save),
        (2, SingleStep(Writes.Direct)))
        .Array[1, 3].Select(Join);

    private static Gen<Step[]> Statement() => Gen.Frequency(
        (5, SingleStep(Reads.All)),
        (8, Sequence(Change, Save)),
        (2, Sequence(Change, Change, Save)),
        (3, Change),
        (2, Save),
        (5, SingleStep(Writes.Direct)),
        (1, Sequence(Maybe(Change), SingleStep(Writes.Failing))),
        (1, Sequence(Maybe(Change), Caught(SingleStep(Writes.Failing)))),
        (2, Sequence(Change, SingleStep(Changes.AddDuplicate), Caught(Save), Maybe(SingleStep(Changes.Clear)))));

    private Gen<Step[]> Body(int depth, int min, int max)
    {
        var element = depth == 0 ? Statement() : StatementOrBlock(depth - 1);
        return element.Array[min, max].Select(Join);
    }

    private Gen<Step[]> StatementOrBlock(int depth)
    {
        var body = Body(depth, min: 1, max: 2);
        var savepoint = Block(Gen.OneOf(Blocks.Savepoints), Items, body);
        return Gen.Frequency(
            (14, Statement()),
            (3, Lock(depth)),
            (1, Sequence(Change, Lock(depth), Change, Save)),
            (3, Block(_transactions, Items, body)),
            (1, Block(_transactions, Items, Sequence(Maybe(body), savepoint, Maybe(body)))),
            (1, savepoint),
            (2, Caught(body)));
    }

    private Gen<Step[]> Lock(int depth) =>
        Block(Gen.OneOf(Blocks.Lock, Blocks.LockOnly), Gen.Frequency((1, 1), (3, 2), (1, 3)), Body(depth, min: 0, max: 2));

    private static Gen<Step[]> SingleStep(params Operation[] operations) => Block(Gen.OneOf(operations), Items, Nothing);

    private static Gen<Step[]> Caught(Gen<Step[]> body) => Block(Gen.Const(Blocks.Catch), Items, body);

    private static Gen<Step[]> Maybe(Gen<Step[]> steps) => Gen.OneOf(steps, Nothing);

    private static Gen<Step[]> Sequence(params Gen<Step[]>[] parts) =>
        parts.Aggregate((first, second) => Gen.Select(first, second, (left, right) => Join([left, right])));

    private static Gen<Step[]> Block(Gen<Operation> operations, Gen<int> numbers, Gen<Step[]> bodies) =>
        Gen.Select(operations, numbers, Gen.Bool, bodies, (operation, number, isAsync, body) => new Step[] { new(operation, number, isAsync, body) });

    private static Step[] Join(Step[][] parts) => [.. parts.SelectMany(part => part)];
}
