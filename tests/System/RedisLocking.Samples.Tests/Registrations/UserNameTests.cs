using UserRegistration.Users;

namespace RedisLocking.Samples.Tests.Registrations;

public sealed class UserNameTests
{
    [Theory]
    [InlineData("  Ada\t", "Ada", "ada")]
    [InlineData("E\u0301", "E\u0301", "\u00E9")]
    [InlineData("\u212B", "\u212B", "\u00E5")]
    [InlineData("ΑΘΗΝΑ", "ΑΘΗΝΑ", "αθηνα")]
    public void Valid_user_name_is_parsed_into_its_typed_and_normalized_forms(string text, string typed, string normalized)
    {
        UserName.TryParse(text, out var name).ShouldBeTrue();

        name.Typed.ShouldBe(typed);
        name.Normalized.ShouldBe(normalized);
    }

    [Theory]
    [InlineData("\U0001F642")]
    [InlineData("\uFB2C")]
    [InlineData(":")]
    public void User_name_of_the_maximum_length_fits_in_a_lock_name(string character)
    {
        var maxLengthName = Enumerable.Range(1, UserName.MaxLength)
            .Select(length => UserName.TryParse(string.Concat(Enumerable.Repeat(character, length)), out var name) ? name : null)
            .OfType<UserName>()
            .Last();

        Should.NotThrow(() => LockName.Format($"register:{maxLengthName.Normalized}"));
    }
}
