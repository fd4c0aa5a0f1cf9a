using System.Reflection;
using System.Text.Json;

namespace RedisLocking.Optimistic.Tests.Values;

public abstract partial class VersionedValueContract<TFixture>
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Generated_value_is_read_back_equal_or_its_write_is_rejected(int seed)
    {
        var random = new Random(seed);
        var check = typeof(VersionedValueContract<TFixture>).GetMethod(nameof(CheckShapeAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;
        HashSet<bool> outcomes = [];
        for (var index = 0; index < 150; index++)
        {
            var (value, isRestorable) = Shapes.Generate(random);
            outcomes.Add(await (Task<bool>)check.MakeGenericMethod(value.GetType()).Invoke(this, [$"shape{index}", value, isRestorable])!);
        }

        outcomes.ShouldBe([true, false], ignoreOrder: true);
    }

    // Returns whether the write was accepted.
    private async Task<bool> CheckShapeAsync<T>(string key, T value, bool isRestorable)
    {
        var description = $"{key}: {typeof(T)}";
        await ShouldReadPlainJsonAsync($"{key}:plain", value);
        try
        {
            await Store.PutAsync(key, value);
        }
        catch (ArgumentException rejection) when (!isRestorable)
        {
            rejection.Message.ShouldMatch(@"`1(\.\w+(\[\])?)+ would not be read back", description);
            (await Store.GetAsync<JsonElement>(key)).ShouldBeNull(description);
            return false;
        }

        Shapes.Flatten(await OtherStore.GetValueAsync<T>(key)).ShouldBe(Shapes.Flatten(value), ignoreOrder: false, description);
        return true;
    }

    // Version 0.13.0 wrote and read values with the unchanged web defaults.
    private async Task ShouldReadPlainJsonAsync<T>(string key, T value)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Web);
        await Store.ExecuteAsync(new TransactionRequest([], [Operation.Put(key, json)], []));

        (await OtherStore.GetAsync<T>(key)).ShouldNotBeNull().Value.ShouldBeOfType<T>();
    }
}
