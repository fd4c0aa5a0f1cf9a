using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>A custom MVC model binder that converts the value to lowercase.</summary>
public sealed class LoweringBinder : IModelBinder
{
    public Task BindModelAsync(ModelBindingContext bindingContext)
    {
        if (bindingContext.ValueProvider.GetValue(bindingContext.ModelName).FirstValue is { } text)
            bindingContext.Result = ModelBindingResult.Success(text.ToLowerInvariant());
        return Task.CompletedTask;
    }
}

/// <summary>A custom JSON converter that converts the value to lowercase.</summary>
internal sealed class LoweringConverter : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString()?.ToLowerInvariant();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}
