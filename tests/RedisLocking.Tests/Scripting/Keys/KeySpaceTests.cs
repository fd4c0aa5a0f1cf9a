using System.Text;
using RedisLocking.Scripting;

namespace RedisLocking.Tests.Scripting;

[Tier.Unit]
public sealed class KeySpaceTests
{
    private readonly KeySpace _keys = new("locks");

    [Theory]
    [InlineData("order:42", "locks:{order:42}")]
    [InlineData("}{", "locks:{%7D%7B}")]
    [InlineData("100%", "locks:{100%25}")]
    [InlineData("a}:queue", "locks:{a%7D:queue}")]
    [InlineData("line\nbreak", "locks:{line\nbreak}")]
    [InlineData("Zoë 🔒", "locks:{Zoë 🔒}")]
    public void Lock_name_is_escaped_to_stay_inside_its_hash_tag(string name, string key) => _keys.ForLock(name).Lock.ShouldBe(key);

    [Fact]
    public void Names_that_look_escaped_map_to_different_keys()
    {
        string[] names = ["{", "%7B", "%257B", "}", "%7D", "%", "%25"];

        names.Select(name => _keys.ForLock(name).Lock).Distinct().Count().ShouldBe(names.Length);
    }

    [Theory]
    [InlineData("order:42")]
    [InlineData("}{")]
    [InlineData("100%25{}")]
    public void Lock_key_parses_back_to_the_same_lock(string name)
    {
        var keys = _keys.FromKey(_keys.ForLock(name).Lock);

        keys.Name.Value.ShouldBe(name);
        keys.Queue.ShouldBe(_keys.ForLock(name).Queue);
    }

    [Theory]
    [InlineData("order:42")]
    [InlineData("}{")]
    [InlineData("%")]
    [InlineData("Zoë 🔒")]
    public void Token_counter_in_a_Cluster_is_in_the_slot_of_the_lock(string name)
    {
        var token = (string)_keys.GetCounter(name, isCluster: true)!;

        GetSlot(token).ShouldBe(GetSlot(_keys.ForLock(name).Lock));
        token.ShouldStartWith("locks:token:{");
    }

    [Fact]
    public void Token_counter_on_a_single_server_is_one_key() => ((string)_keys.GetCounter("order:42", isCluster: false)!).ShouldBe("locks:token");

    private static int GetSlot(string key)
    {
        var openingBrace = key.IndexOf('{');
        var closingBrace = key.IndexOf('}', openingBrace);
        var hashTag = key[(openingBrace + 1)..closingBrace];
        return HashSlot.FromTag(Encoding.UTF8.GetBytes(hashTag));
    }
}
