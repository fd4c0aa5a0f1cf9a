namespace RedisLocking.Optimistic.Tests.Transactions;

public abstract partial class TransactionContract<TFixture>
{
    // In a cluster, a sequence is in the same slot as the entries whose hash tag is its name.
    private string SequenceName => Tested.LockName.Value;

    [Fact]
    public async Task Sequence_numbers_are_allocated_atomically_with_the_transaction()
    {
        var nextPair = Op.Next(SequenceName, 2);
        var nextSingle = Op.Next(SequenceName);
        var key = $"{{{SequenceName}}}:a";

        var result = await Store.Txn().Then(nextPair, Op.Put(key, 1), nextSingle).CommitAsync();
        result.Of(nextPair).Numbers().ShouldBe([1, 2]);
        result.Of(nextSingle).First.ShouldBe(3);

        // Neither a failed condition nor a version conflict consumes a number.
        (await Store.Txn().If(Compare.Absent(key)).Then(Op.Next(SequenceName)).CommitAsync()).Succeeded.ShouldBeFalse();
        await Should.ThrowAsync<VersionConflictException>(
            async () => await Store.Txn().Then(Op.Next(SequenceName), Op.Put(key, new Values.Account { Version = 7 })).CommitAsync());
        (await OtherStore.Sequence(SequenceName).NextAsync()).First.ShouldBe(4);
    }

    [Fact]
    public async Task Transaction_changes_nothing_if_the_sequence_is_exhausted()
    {
        var range = SequenceOptions.Range(1, 3);
        var key = $"{{{SequenceName}}}:a";
        await Store.Txn().Then(Op.Next(SequenceName, 2, range)).CommitAsync();

        var exhausted = await Should.ThrowAsync<SequenceExhaustedException>(
            async () => await Store.Txn().Then(Op.Put(key, 1), Op.Next(SequenceName, 2, range)).CommitAsync());

        exhausted.Name.ShouldBe(SequenceName);
        exhausted.Left.ShouldBe(1);
        (await Store.GetAsync<int>(key)).ShouldBeNull();
        (await Store.Txn().If(Compare.NextNumber(SequenceName, range).Equal(3)).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Stored_sequence_range_applies_in_transactions()
    {
        await Store.Sequence(SequenceName).SetRangeAsync(SequenceOptions.Range(7, 8, cycle: true));
        var operations = new[] { Op.Next(SequenceName), Op.Next(SequenceName), Op.Next(SequenceName) };

        var result = await OtherStore.Txn().Then(operations).CommitAsync();

        operations.Select(op => result.Of(op).First).ShouldBe([7, 8, 7]);
        var nextInOtherRange = Op.Next(SequenceName, 1, SequenceOptions.Range(1, 9));
        (await Should.ThrowAsync<SequenceRangeException>(async () => await Store.Txn().Then(nextInOtherRange).CommitAsync()))
            .Range.Minimum.ShouldBe(7);
    }
}
