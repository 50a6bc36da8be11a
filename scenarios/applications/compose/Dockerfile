FROM python:3.15-slim
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir --requirement requirements.txt
COPY shop shop
ENV DJANGO_SETTINGS_MODULE=shop.settings
USER 1000
CMD ["python3", "-m", "gunicorn", "--bind", "0.0.0.0:8000", "--threads", "4", "shop.wsgi"]
